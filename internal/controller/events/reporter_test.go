package events

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/discovery/bootstrap"
	"aether.io/aether/internal/kube/event"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/journal"
)

// start runs a Reporter for which o is the only object. The returned function checks the Events
// emitted since its last call.
func start(t *testing.T, o object.Object) (*Reporter, func(want ...string)) {
	t.Helper()
	recorded := make(chan event.Event, 16)
	r := New(Config{Record: func(e event.Event) { recorded <- e }, Object: func(object.Key) object.Object { return o }})
	go func() {
		if err := r.Run(t.Context()); !errors.Is(err, context.Canceled) {
			t.Errorf("Run = %v", err)
		}
	}()
	return r, func(want ...string) {
		t.Helper()
		synctest.Wait()
		var got []string
		for len(recorded) > 0 {
			e := <-recorded
			got = append(got, e.Type+" "+e.Reason+" "+e.Note)
			if a := e.Regarding; a.Kind != o.GetObjectKind().GroupVersionKind().Kind || a.Namespace != o.GetNamespace() || a.Name != o.GetName() || a.UID != o.GetUID() {
				t.Errorf("Event is about the wrong object: %+v", a)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("Events = %q, want %q", got, want)
		}
	}
}

func TestValidityChangesAreReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := object.Key{Kind: object.MeshConfig, Namespace: "shop", Name: "default"}
		good := &configv1.MeshConfig{
			TypeMeta:   metav1.TypeMeta{APIVersion: configv1.GroupVersion().String(), Kind: configv1.KindMeshConfig},
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "default", UID: "u"},
		}
		r, expect := start(t, good)
		bad := object.Change{Key: k, Object: good, Rejection: "first error", Generation: 2, UID: "u"}
		r.Observe([]object.Change{bad})
		expect("Warning InvalidConfig first error")
		r.Observe([]object.Change{bad})
		expect()
		bad.Rejection = "second error"
		r.Observe([]object.Change{bad})
		expect("Warning InvalidConfig second error")
		r.Observe([]object.Change{{Key: k, Object: good}})
		expect("Normal ValidConfig the configuration is valid again and in effect")
		// Only Aether's own kinds get these Events.
		r.Observe([]object.Change{{Key: object.Key{Kind: object.Secret, Namespace: "shop", Name: "default"}, Rejection: "bad key"}, bad})
		expect("Warning InvalidConfig second error")
	})
}

func TestQuarantineIsReportedOncePerReason(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		k := object.Key{Kind: object.HTTPRoute, Namespace: "shop", Name: "web"}
		r, expect := start(t, &gatewayv1.HTTPRoute{
			TypeMeta:   metav1.TypeMeta{APIVersion: gatewayv1.GroupVersion.String(), Kind: "HTTPRoute"},
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "web", UID: "u"},
		})
		r.SetQuarantined(map[object.Key]string{k: "bad regex"})
		expect("Warning Quarantined bad regex")
		r.SetQuarantined(map[object.Key]string{k: "bad regex"})
		expect()
		r.SetQuarantined(map[object.Key]string{k: "bad header"})
		expect("Warning Quarantined bad header")
		r.SetQuarantined(nil)
		expect()
	})
}

func TestRejectedBootstrapReachesJournalWithoutRecorder(t *testing.T) {
	j := &journal.Journal{}
	New(Config{Journal: j}).BootstrapRejected("shop/web", bootstrap.Entry{Time: time.Now(), Reason: bootstrap.ReasonTokenExpired, Error: "details"})
	if got := j.Since(0); len(got) != 1 || got[0].Message != "BootstrapRejected: shop/web: TokenExpired: details. Fix: "+bootstrap.ReasonTokenExpired.Fix() {
		t.Errorf("journal = %+v", got)
	}
}
