package status_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"go.uber.org/goleak"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	routeKey   = object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "web"}
	gatewayKey = object.Key{Kind: object.Gateway, Namespace: "default", Name: "gw"}
	scopeName  = resource.Name{TypeURL: "x.ScopedRouteConfiguration", Name: "default/gw/80|*"}
	live       = fleet.Verdict{Total: 2, Live: 2}
	waiting    = fleet.Verdict{Total: 2, Live: 1}
)

// fakeEnv is an Observer with a settable verdict and a Sink that records its calls.
type fakeEnv struct {
	mu      sync.Mutex
	verdict fleet.Verdict
	fail    error
	written []status.Document
	removed []object.Key
	swept   [][]object.Key // the keys passed to each sweep
}

func (e *fakeEnv) Verdict(scope.Scope, []resource.Name, uint32) fleet.Verdict {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.verdict
}

func (e *fakeEnv) Position(scope.Scope) uint64 { return 0 }

func (e *fakeEnv) Members(scope.Scope, []resource.Name, uint64) []fleet.Member { return nil }

func (e *fakeEnv) Write(_ context.Context, d status.Document) (bool, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.fail != nil {
		return false, e.fail
	}
	e.written = append(e.written, d)
	return true, nil
}

func (e *fakeEnv) Remove(_ context.Context, k object.Key, _ types.UID) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.removed = append(e.removed, k)
	return nil
}

func (e *fakeEnv) sweep(_ context.Context, keys []object.Key) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.swept = append(e.swept, keys)
	return e.fail
}

func (e *fakeEnv) set(v fleet.Verdict) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.verdict = v
}

// writes returns the number of successful writes.
func (e *fakeEnv) writes() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.written)
}

func (e *fakeEnv) last(t *testing.T) status.Document {
	t.Helper()
	e.mu.Lock()
	defer e.mu.Unlock()
	if len(e.written) == 0 {
		t.Fatal("nothing was written")
	}
	return e.written[len(e.written)-1]
}

func routeStatus(generation int64) routing.Status {
	return routing.Status{
		Key: routeKey, Generation: generation,
		Value: &gatewayv1.RouteStatus{Parents: []gatewayv1.RouteParentStatus{{
			ParentRef:  gatewayv1.ParentReference{Name: "gw"},
			Conditions: []metav1.Condition{{Type: "Accepted", Status: metav1.ConditionTrue, Reason: "Accepted", ObservedGeneration: generation}},
		}}},
		Requirements: []routing.Requirement{{Scope: scope.SharedPool(), Resources: []resource.Name{scopeName}}},
	}
}

func gatewayStatus(sections ...string) routing.Status {
	s := routing.Status{Key: gatewayKey, Generation: 1}
	v := &gatewayv1.GatewayStatus{}
	for i, section := range sections {
		v.Listeners = append(v.Listeners, gatewayv1.ListenerStatus{Name: gatewayv1.SectionName(section)})
		s.Requirements = append(s.Requirements, routing.Requirement{Scope: scope.SharedPool(), Section: section, Port: uint32(80 + i)})
	}
	s.Value = v
	return s
}

func programmed(t *testing.T, list []metav1.Condition) metav1.Condition {
	t.Helper()
	for _, c := range list {
		if c.Type == "Programmed" || c.Type == status.RouteProgrammed {
			return c
		}
	}
	t.Fatalf("no Programmed among %v", list)
	return metav1.Condition{}
}

func routeCondition(t *testing.T, d status.Document) metav1.Condition {
	t.Helper()
	return programmed(t, d.Status.(*gatewayv1.RouteStatus).Parents[0].Conditions)
}

// runEngine runs an engine in a synctest bubble.
func runEngine(t *testing.T, script func(t *testing.T, e *fakeEnv, en *status.Engine)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		e := &fakeEnv{verdict: live}
		en, err := status.New(status.Config{Observer: e, Sink: e, Sweep: e.sweep})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- en.Run(ctx) }()
		script(t, e, en)
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run: %v", err)
		}
	})
}

// nextBatch waits until the engine has processed pending events.
func nextBatch() {
	time.Sleep(status.DefaultBatchDelay)
	synctest.Wait()
}

// advance moves the fake clock forward and waits until the engine is idle.
func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestUnchangedStatusIsWrittenOnce(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionTrue || c.ObservedGeneration != 1 || c.LastTransitionTime.IsZero() {
			t.Fatalf("got %+v", c)
		}
		en.ProxiesChanged()
		en.Update([]routing.Status{routeStatus(1)})
		time.Sleep(time.Hour)
		nextBatch()
		if len(e.written) != 1 {
			t.Fatalf("%d writes, want 1", len(e.written))
		}
	})
}

func TestFastRolloutNeedsOneWrite(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		e.set(waiting)
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		if len(e.written) != 0 || en.Settled() {
			t.Fatalf("%d writes before proxies could answer, settled: %t", len(e.written), en.Settled())
		}
		e.set(live)
		en.ProxiesChanged()
		nextBatch()
		if c := routeCondition(t, e.last(t)); len(e.written) != 1 || c.Status != metav1.ConditionTrue || !en.Settled() {
			t.Fatalf("%d writes, the last %+v, settled: %t", len(e.written), c, en.Settled())
		}
	})
}

// hookedEnv runs a hook while the engine queries the Observer.
type hookedEnv struct {
	*fakeEnv
	hook atomic.Pointer[func()] // called once
}

func (m *hookedEnv) Verdict(s scope.Scope, names []resource.Name, port uint32) fleet.Verdict {
	if hook := m.hook.Swap(nil); hook != nil {
		(*hook)()
	}
	return m.fakeEnv.Verdict(s, names, port)
}

func TestUpdateDuringEvaluationGetsFullRolloutWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &hookedEnv{fakeEnv: &fakeEnv{verdict: waiting}}
		en, err := status.New(status.Config{Observer: m, Sink: m})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- en.Run(ctx) }()
		en.Update([]routing.Status{routeStatus(1)})
		advance(status.DefaultRolloutWait - time.Millisecond)
		update := func() { en.Update([]routing.Status{routeStatus(2)}) }
		m.hook.Store(&update)
		advance(status.DefaultRolloutWait / 2)
		if n := m.writes(); n != 1 || m.last(t).Generation != 1 {
			t.Errorf("%d writes, want one of generation 1", n)
		}
		m.set(live)
		en.ProxiesChanged()
		nextBatch()
		if c := routeCondition(t, m.last(t)); m.writes() != 2 || c.Status != metav1.ConditionTrue || c.ObservedGeneration != 2 {
			t.Errorf("%d writes, the last %+v", m.writes(), c)
		}
		cancel()
		<-done
	})
}

func TestSlowProxiesAreReportedAfterRolloutWait(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		e.set(fleet.Verdict{Total: 2, Live: 1, Laggards: []fleet.Laggard{{Proxy: "slow", Reason: fleet.LagNoAck}}})
		en.Update([]routing.Status{routeStatus(1)})
		time.Sleep(2 * status.DefaultRolloutWait)
		nextBatch()
		c := routeCondition(t, e.last(t))
		if c.Status != metav1.ConditionFalse || c.Reason != "Pending" || !strings.Contains(c.Message, "slow (NotAcknowledged)") {
			t.Fatalf("got %+v", c)
		}
		first := c.LastTransitionTime
		e.set(live)
		en.ProxiesChanged()
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionTrue || !c.LastTransitionTime.After(first.Add(-time.Second)) {
			t.Fatalf("got %+v", c)
		}
	})
}

// A settled status is not evaluated again, so the name of a lagging proxy would never be removed.
func TestProgrammedStatusDoesNotNameLaggards(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		e.set(fleet.Verdict{Total: 1, Live: 1, Laggards: []fleet.Laggard{{Proxy: "slow", Reason: fleet.LagNoAck}}})
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionTrue || strings.Contains(c.Message, "slow") {
			t.Fatalf("got %+v", c)
		}
	})
}

func TestRejectionIsReportedImmediatelyAndCleared(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		e.set(fleet.Verdict{Total: 1, Refused: []fleet.ProxyRejection{{Proxy: "p1", Rejection: resource.Rejection{Name: scopeName, Detail: "bad regex"}}}})
		en.RejectionsChanged([]resource.Name{scopeName})
		nextBatch()
		c := routeCondition(t, e.last(t))
		if c.Status != metav1.ConditionFalse || c.Reason != status.ReasonRefused || !strings.Contains(c.Message, "p1 rejected ScopedRouteConfiguration default/gw/80|*: bad regex") {
			t.Fatalf("got %+v", c)
		}
		e.set(live)
		en.ProxiesChanged()
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionTrue {
			t.Fatalf("got %+v", c)
		}
	})
}

func TestQuarantinedObjectReportsEnvoyError(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		en.Update([]routing.Status{routeStatus(1)})
		en.SetQuarantined(map[object.Key]string{routeKey: "bad regex"})
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionFalse || !strings.Contains(c.Message, "bad regex") {
			t.Fatalf("got %+v", c)
		}
		en.SetQuarantined(nil)
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionTrue {
			t.Fatalf("got %+v", c)
		}
	})
}

// A disconnected proxy keeps serving its configuration.
func TestRouteStaysProgrammedWhileProxiesAreDisconnected(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		e.set(fleet.Verdict{})
		en.SetQuarantined(map[object.Key]string{})
		en.RejectionsChanged([]resource.Name{scopeName})
		time.Sleep(time.Minute)
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionTrue {
			t.Fatalf("got %+v", c)
		}
		en.Update([]routing.Status{routeStatus(2)}) // no proxy has the new generation
		time.Sleep(time.Minute)
		nextBatch()
		if c := routeCondition(t, e.last(t)); c.Status != metav1.ConditionFalse || c.ObservedGeneration != 2 {
			t.Fatalf("got %+v", c)
		}
	})
}

func refused(detail string) fleet.Verdict {
	return fleet.Verdict{Total: 1, Refused: []fleet.ProxyRejection{{Proxy: "p1", Rejection: resource.Rejection{Detail: detail}}}}
}

func TestGatewayIsProgrammedWhenAllListenersAre(t *testing.T) {
	cases := map[string]struct {
		verdict fleet.Verdict
		status  metav1.ConditionStatus
		reason  string
	}{
		"all live":                {live, metav1.ConditionTrue, "Programmed"},
		"a port is not bound":     {fleet.Verdict{Total: 1, Unbound: []fleet.Laggard{{Proxy: "p1"}}}, metav1.ConditionFalse, "Invalid"},
		"no proxy is connected":   {fleet.Verdict{}, metav1.ConditionFalse, "Pending"},
		"a port is taken":         {refused("cannot bind '127.0.0.1:8080': Address already in use"), metav1.ConditionFalse, "Invalid"},
		"a port is privileged":    {refused("cannot bind '127.0.0.1:80': Permission denied"), metav1.ConditionFalse, "Invalid"},
		"an address is not local": {refused("cannot bind '[2001:db8::1]:80': Cannot assign requested address"), metav1.ConditionFalse, "Invalid"},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
				e.set(c.verdict)
				en.Update([]routing.Status{gatewayStatus("http", "https")})
				time.Sleep(time.Minute)
				nextBatch()
				got := e.last(t).Status.(*gatewayv1.GatewayStatus)
				whole := programmed(t, got.Conditions)
				if whole.Status != c.status || whole.Reason != c.reason {
					t.Fatalf("Gateway: got %+v", whole)
				}
				listener := programmed(t, got.Listeners[1].Conditions)
				if listener.Status != c.status || whole.Reason == "Invalid" && listener.Reason != status.ReasonUnavailable {
					t.Fatalf("listener: got %+v", listener)
				}
			})
		})
	}
}

func TestMessagesAreTruncatedToAPILimit(t *testing.T) {
	const most = 32768 // limit of metav1.Condition, in characters
	for name, c := range map[string]struct {
		detail string
		whole  bool
	}{
		"short": {"é", true},
		"within the limit in characters but not in bytes": {strings.Repeat("é", most-200), true},
		"too many characters":                             {strings.Repeat("é", most), false},
		"too many ASCII characters":                       {strings.Repeat("e", 2*most), false},
		"short invalid UTF-8":                             {"\xff", false},
		"long invalid UTF-8":                              {strings.Repeat("\xff\xfe", most), false},
		"too many four-byte characters":                   {strings.Repeat("𝄞", most+1), false},
	} {
		t.Run(name, func(t *testing.T) {
			runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
				e.set(refused(c.detail))
				en.Update([]routing.Status{routeStatus(1)})
				nextBatch()
				got := routeCondition(t, e.last(t)).Message
				if n := utf8.RuneCountInString(got); n > most || !utf8.ValidString(got) || strings.Contains(got, c.detail) != c.whole {
					t.Errorf("%d characters, valid UTF-8: %v, contains the full detail: %v", n, utf8.ValidString(got), strings.Contains(got, c.detail))
				}
			})
		})
	}
}

func TestFailedWriteIsRetried(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		e.mu.Lock()
		e.fail = errors.New("conflict")
		e.mu.Unlock()
		en.Update([]routing.Status{routeStatus(1)})
		time.Sleep(10 * time.Second)
		nextBatch()
		e.mu.Lock()
		e.fail = nil
		e.mu.Unlock()
		time.Sleep(10 * time.Second)
		nextBatch()
		if len(e.written) != 1 {
			t.Fatalf("%d writes, want 1", len(e.written))
		}
	})
}

func TestRewriteWritesEveryStatusOnce(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		e.set(live)
		en.Update([]routing.Status{routeStatus(1), gatewayStatus("http")})
		advance(time.Minute)
		nextBatch()
		before := len(e.written)
		en.Rewrite()
		nextBatch()
		if n := len(e.written) - before; n != 2 {
			t.Fatalf("%d statuses were rewritten, want 2", n)
		}
		advance(time.Minute)
		nextBatch()
		if n := len(e.written) - before; n != 2 {
			t.Fatalf("%d statuses were written in the end, want 2", n)
		}
	})
}

func TestStatusOfDeletedObjectIsRemoved(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		en.Update([]routing.Status{{Key: routeKey}})
		nextBatch()
		if len(e.removed) != 1 || e.removed[0] != routeKey || len(en.Documents()) != 0 {
			t.Fatalf("removed %v, left %v", e.removed, en.Documents())
		}
	})
}

func TestFilesAreReplacedAndRemoved(t *testing.T) {
	dir := t.TempDir()
	sink := status.NewFiles(dir)
	path := filepath.Join(dir, "httproute", "default", "web.yaml")
	for generation := range int64(2) {
		if _, err := sink.Write(t.Context(), status.Document{Key: routeKey, Generation: generation, Status: routeStatus(generation).Value}); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(path)
		if err != nil || !strings.Contains(string(text), fmt.Sprintf("generation: %d", generation)) || !strings.Contains(string(text), "type: Accepted") {
			t.Fatalf("%s (%v)", text, err)
		}
	}
	for range 2 {
		if err := sink.Remove(t.Context(), routeKey, ""); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := os.Stat(path); !os.IsNotExist(err) {
		t.Fatalf("the file is left behind (%v)", err)
	}
}

// Object names can have 253 bytes, but file names only 255 including extensions.
func TestFilesSupportLongestObjectNames(t *testing.T) {
	dir := t.TempDir()
	sink := status.NewFiles(dir)
	keys := []object.Key{
		{Kind: object.HTTPRoute, Namespace: "default", Name: strings.Repeat("a", 253)},
		{Kind: object.HTTPRoute, Namespace: "default", Name: strings.Repeat("a", 252) + "b"},
		{Kind: object.HTTPRoute, Namespace: "default", Name: strings.Repeat("a", 246)},
	}
	for i, k := range keys {
		if _, err := sink.Write(t.Context(), status.Document{Key: k, Generation: 1, Status: routeStatus(1).Value}); err != nil {
			t.Fatal(err)
		}
		files, err := os.ReadDir(filepath.Join(dir, "httproute", "default"))
		if err != nil || len(files) != i+1 {
			t.Fatalf("%d files (%v), want %d", len(files), err, i+1)
		}
	}
	if err := sink.KeepOnly(t.Context(), keys[:1]); err != nil {
		t.Fatal(err)
	}
	files, err := os.ReadDir(filepath.Join(dir, "httproute", "default"))
	if err != nil || len(files) != 1 || !strings.HasPrefix(files[0].Name(), "aaa") {
		t.Fatalf("remaining files: %v (%v), want only the first", files, err)
	}
}

func TestDocumentsIncludesUnwrittenStatus(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		e.fail = errors.New("no space left on device")
		en.Update([]routing.Status{routeStatus(1)})
		nextBatch()
		if got := en.Documents(); len(got) != 1 || got[0].Key != routeKey {
			t.Fatalf("Documents = %v", got)
		}
	})
}

func TestSweepRemovesStatusesOfEarlierProcess(t *testing.T) {
	runEngine(t, func(t *testing.T, e *fakeEnv, en *status.Engine) {
		for generation := range int64(3) {
			en.Update([]routing.Status{routeStatus(generation)})
			nextBatch()
		}
		if len(e.swept) != 1 || len(e.swept[0]) != 1 || e.swept[0][0] != routeKey {
			t.Fatalf("swept %v, want once, keeping %s", e.swept, routeKey)
		}
	})
	dir := t.TempDir()
	sink := status.NewFiles(dir)
	gone := object.Key{Kind: object.HTTPRoute, Namespace: "default", Name: "gone"}
	for _, k := range []object.Key{routeKey, gone} {
		if _, err := sink.Write(t.Context(), status.Document{Key: k, Generation: 1, Status: routeStatus(1).Value}); err != nil {
			t.Fatal(err)
		}
	}
	if err := status.NewFiles(dir).KeepOnly(t.Context(), []object.Key{routeKey}); err != nil {
		t.Fatal(err)
	}
	left, err := filepath.Glob(filepath.Join(dir, "*", "*", "*"))
	if err != nil || len(left) != 1 || filepath.Base(left[0]) != "web.yaml" {
		t.Fatalf("remaining files: %v (%v)", left, err)
	}
	if err := status.NewFiles(filepath.Join(dir, "none")).KeepOnly(t.Context(), nil); err != nil {
		t.Fatalf("KeepOnly on a missing directory: %v", err)
	}
}
