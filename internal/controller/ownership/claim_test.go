package ownership

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

var leases = schema.GroupResource{Group: "coordination.k8s.io", Resource: "leases"}

// fakeStore is an in-memory Store that also answers permission checks.
type fakeStore struct {
	mu      sync.Mutex // guards the fields below
	leases  map[string]coordinationv1.Lease
	version int
	down    bool
	stalled bool                    // listing the release namespaces times out
	denied  []string                // namespaces whose releases have no permissions
	bound   map[string][]Permission // permissions by namespace; unlisted namespaces have all
	broken  bool                    // permission checks fail
	asked   int                     // number of permission checks
}

func (s *fakeStore) key(l *coordinationv1.Lease) string { return l.Namespace + "/" + l.Name }

func (s *fakeStore) stamp(l *coordinationv1.Lease) {
	s.version++
	l.ResourceVersion = strconv.Itoa(s.version)
	s.leases[s.key(l)] = *l.DeepCopy()
}

// put writes a Lease directly, as any user with access to its namespace could.
func (s *fakeStore) put(l *coordinationv1.Lease) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stamp(l)
}

// Namespaces treats every namespace with a Lease as a release namespace.
func (s *fakeStore) Namespaces(ctx context.Context) (out []string, _ error) {
	s.mu.Lock()
	stalled := s.stalled
	for _, l := range s.leases {
		out = append(out, l.Namespace)
	}
	s.mu.Unlock()
	if stalled {
		<-ctx.Done()
	}
	return out, ctx.Err()
}

func (s *fakeStore) Get(_ context.Context, namespace, name string) (*coordinationv1.Lease, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return nil, errors.New("no route to the API")
	}
	l, there := s.leases[namespace+"/"+name]
	if !there {
		return nil, apierrors.NewNotFound(leases, name)
	}
	return &l, nil
}

func (s *fakeStore) List(_ context.Context, namespace string) (out []coordinationv1.Lease, _ error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.leases {
		if _, labeled := l.Labels[Label]; labeled && l.Namespace == namespace {
			out = append(out, l)
		}
	}
	return out, nil
}

// labeled returns the number of Leases with the release label.
func (s *fakeStore) labeled() (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.leases {
		if _, labeled := l.Labels[Label]; labeled {
			n++
		}
	}
	return n
}

func (s *fakeStore) Create(_ context.Context, l *coordinationv1.Lease) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, there := s.leases[s.key(l)]; there {
		return apierrors.NewAlreadyExists(leases, l.Name)
	}
	made := l.DeepCopy()
	made.UID, made.CreationTimestamp = types.UID(strconv.Itoa(s.version)), metav1.NewTime(time.Now().Truncate(time.Second))
	s.stamp(made)
	return nil
}

func (s *fakeStore) Update(ctx context.Context, l *coordinationv1.Lease) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return errors.New("no route to the API")
	}
	if is, there := s.leases[s.key(l)]; !there || is.ResourceVersion != l.ResourceVersion {
		return apierrors.NewConflict(leases, l.Name, nil)
	}
	s.stamp(l)
	return nil
}

func (s *fakeStore) able(_ context.Context, namespace string, right Permission) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.asked++
	if s.broken {
		return false, errors.New("no answer in time")
	}
	if may, bound := s.bound[namespace]; bound && right != (Permission{}) {
		return slices.Contains(may, right), nil
	}
	return !slices.Contains(s.denied, namespace), nil
}

// deny sets the namespaces whose releases have no permissions.
func (s *fakeStore) deny(denied ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.denied = denied
}

// failReviews sets whether permission checks fail, and returns the number of checks so far.
func (s *fakeStore) failReviews(broken bool) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken = broken
	return s.asked
}

func (s *fakeStore) remove(key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.leases, key)
}

func (s *fakeStore) has(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, there := s.leases[key]
	return there
}

func (s *fakeStore) fail(down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
}

func (s *fakeStore) Delete(_ context.Context, l *coordinationv1.Lease) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.leases, s.key(l))
	return nil
}

// replica is one replica of a release.
type replica struct {
	*Claim
	stop func()
	done chan error

	mu     sync.Mutex // guards the fields below
	losses []string   // every reported reason for waiting
	reach  string     // the last reported Lease error
	runs   int        // number of times that While started its function
	active bool
}

func (s *fakeStore) join(t *testing.T, namespace string, w Watches) *replica {
	t.Helper()
	m := &replica{done: make(chan error, 2)}
	var err error
	m.Claim, err = New(Config{
		Store: s, Namespace: namespace, Release: "aether", Watches: w,
		HasPermission: s.able,
		OnLeaseError: func(err error) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.reach = text(err)
		},
		OnOverlap: func(reason error) {
			m.mu.Lock()
			defer m.mu.Unlock()
			m.losses = append(m.losses, text(reason))
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	go func() { m.done <- m.Run(ctx) }()
	go func() {
		m.done <- m.While(ctx, func(ctx context.Context) error {
			m.setActive(true)
			<-ctx.Done()
			m.setActive(false)
			return ctx.Err()
		})
	}()
	m.stop = func() {
		cancel()
		for range 2 {
			if err := <-m.done; !errors.Is(err, context.Canceled) {
				t.Errorf("ended with %v", err)
			}
		}
	}
	synctest.Wait()
	return m
}

func (m *replica) setActive(active bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.active = active
	if active {
		m.runs++
	}
}

// activations returns how often the replica became active.
func (m *replica) activations() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.runs
}

func withStore(t *testing.T, f func(t *testing.T, s *fakeStore)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { f(t, &fakeStore{leases: map[string]coordinationv1.Lease{}}) })
}

// expect checks whether the replica is active, and that its reason for waiting contains names.
func (m *replica) expect(t *testing.T, when string, active bool, names ...string) {
	t.Helper()
	synctest.Wait()
	reason := m.CheckActive()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.active != active || (reason == nil) != active {
		t.Errorf("%s: active = %t, want %t; reason: %v", when, m.active, active, reason)
	}
	for _, name := range names {
		if !strings.Contains(text(reason), name) {
			t.Errorf("%s: the reason does not contain %q: %v", when, name, reason)
		}
	}
}

func TestDisjointReleasesAreBothActive(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		a := s.join(t, "team-a", Watches{Class: "a", Namespaces: []string{"team-a"}})
		b := s.join(t, "team-b", Watches{Class: "b", Namespaces: []string{"team-b"}})
		time.Sleep(10 * time.Minute)
		a.expect(t, "first", true)
		b.expect(t, "second", true)
		if a.activations() != 1 || b.activations() != 1 {
			t.Errorf("activations: %d and %d, want 1 each", a.activations(), b.activations())
		}
		a.stop()
		b.stop()
	})
}

func TestNewerReleaseWaitsUntilOlderIsGone(t *testing.T) {
	for name, gone := range map[string]func(s *fakeStore){
		"its Lease is deleted":     func(s *fakeStore) { s.remove("team-a/" + Watches{Class: "coxswain"}.name()) },
		"its Lease is not renewed": func(*fakeStore) {},
	} {
		t.Run(name, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *fakeStore) {
				a := s.join(t, "team-a", Watches{Class: "coxswain"})
				time.Sleep(2 * time.Second)
				b := s.join(t, "team-b", Watches{Class: "coxswain"})
				b.expect(t, "there is another", false, "release aether of namespace team-a", "GatewayClass coxswain", "all namespaces", "Lease team-a/aether-release-")
				time.Sleep(time.Hour)
				a.expect(t, "after an hour", true)
				b.expect(t, "after an hour", false)
				b.mu.Lock()
				if len(b.losses) != 1 {
					t.Errorf("the overlap was reported %d times: %v", len(b.losses), b.losses)
				}
				b.mu.Unlock()
				a.stop()
				gone(s)
				time.Sleep(leaseDuration + 2*renewInterval)
				b.expect(t, "it is gone", true)

				// The first release returns. It is still the older one if its Lease was never deleted.
				kept := s.has("team-a/" + Watches{Class: "coxswain"}.name())
				a = s.join(t, "team-a", Watches{Class: "coxswain"})
				time.Sleep(renewInterval)
				a.expect(t, "back", kept)
				b.expect(t, "the other release is back", !kept)
				a.stop()
				b.stop()
			})
		})
	}
}

// Release c overlaps only with b, which is itself waiting for a.
func TestWaitingReleaseReservesNothing(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		a := s.join(t, "a", Watches{Class: "a", Namespaces: []string{"a", "x"}})
		time.Sleep(2 * time.Second)
		b := s.join(t, "b", Watches{Class: "b", Namespaces: []string{"b", "x", "y"}})
		time.Sleep(2 * time.Second)
		c := s.join(t, "c", Watches{Class: "c", Namespaces: []string{"c", "y"}})
		time.Sleep(time.Hour)
		a.expect(t, "the first", true)
		b.expect(t, "b waits for the first release", false, "namespace x")
		c.expect(t, "the last", true)
		a.stop()
		time.Sleep(10 * time.Minute)
		b.expect(t, "b now waits for the last release", false, "namespace y")
		c.expect(t, "the last", true)
		c.stop()
		time.Sleep(10 * time.Minute)
		b.expect(t, "both are gone", true)
		b.stop()
	})
}

func TestReplicasShareOneLease(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		one, two := s.join(t, "team-a", Watches{Class: "coxswain"}), s.join(t, "team-a", Watches{Class: "coxswain"})
		one.expect(t, "first", true)
		two.expect(t, "second", true)
		one.stop()
		time.Sleep(10 * time.Minute)
		two.expect(t, "alone", true)
		if n := s.labeled(); n != 1 || two.activations() != 1 {
			t.Errorf("%d Leases and %d activations, want 1 each", n, two.activations())
		}
		two.stop()
	})
}

// During the upgrade, replicas with the old and the new claim run side by side.
func TestUpgradeThatAddsNamespaces(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		before := Watches{Class: "a", Namespaces: []string{"team-a", "x"}}
		old := s.join(t, "team-a", before)
		time.Sleep(2 * time.Second)
		other := s.join(t, "team-b", Watches{Class: "b", Namespaces: []string{"team-b", "y"}})
		other.expect(t, "the other", true)

		fresh := s.join(t, "team-a", Watches{Class: "a", Namespaces: []string{"team-a", "x", "y"}})
		time.Sleep(time.Hour)
		fresh.expect(t, "new replica with an overlap", false, "namespace y", "namespace team-b")
		old.expect(t, "old replica", true)
		other.expect(t, "other release", true)
		fresh.stop()

		fresh = s.join(t, "team-a", Watches{Class: "a", Namespaces: []string{"team-a", "x", "z"}})
		fresh.expect(t, "new replica without an overlap", true)
		old.expect(t, "old replica before it is replaced", true)
		old.stop()
		time.Sleep(10 * time.Minute)
		fresh.expect(t, "new replica after replacing the old one", true)
		if s.has("team-a/" + before.name()) {
			t.Error("the Lease of the old claim was not deleted")
		}
		fresh.stop()
		other.stop()
	})
}

func TestStateIsUnchangedDuringAPIOutage(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		a := s.join(t, "team-a", Watches{Class: "coxswain"})
		time.Sleep(2 * time.Second)
		b := s.join(t, "team-b", Watches{Class: "coxswain"})
		s.fail(true)
		c := s.join(t, "team-c", Watches{Class: "c", Namespaces: []string{"team-c"}})
		time.Sleep(time.Hour)
		a.expect(t, "active before the outage", true)
		b.expect(t, "waiting before the outage", false, "team-a")
		c.expect(t, "started during the outage", false, "not known yet")
		s.fail(false)
		time.Sleep(2 * renewInterval)
		a.expect(t, "again", true)
		b.expect(t, "again", false, "team-a")
		c.expect(t, "again", false, "team-a")
		if a.activations() != 1 || b.activations() != 0 {
			t.Errorf("activations: %d and %d, want 1 and 0", a.activations(), b.activations())
		}
		for _, m := range []*replica{a, b, c} {
			m.stop()
		}
	})
}

// Any user with access to a single namespace can write a Lease.
func TestLeaseWithoutControllerPermissionsIsIgnored(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		s.deny("tenant")
		tenant := s.join(t, "tenant", Watches{Class: "coxswain"})
		time.Sleep(2 * time.Second)
		a := s.join(t, "team-a", Watches{Class: "coxswain"})
		time.Sleep(10 * time.Minute)
		a.expect(t, "the other's Lease is older", true)
		a.stop()
		s.deny()
		b := s.join(t, "team-a", Watches{Class: "coxswain"})
		time.Sleep(2 * renewInterval)
		b.expect(t, "the tenant has permissions", false, "namespace tenant")
		b.stop()
		tenant.stop()
	})
}

// A new process cannot know that the other Lease expired long ago, but must not wait for it.
func TestRestartDoesNotWaitForExpiredLease(t *testing.T) {
	for name, all := range map[string]bool{"the only one": false, "one of two": true} {
		t.Run(name, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *fakeStore) {
				w := Watches{Class: "coxswain"}
				a := s.join(t, "team-a", w)
				time.Sleep(2 * time.Second)
				b := s.join(t, "team-b", w)
				a.stop()
				time.Sleep(24 * time.Hour)
				b.expect(t, "the other release is gone", true)
				if !all {
					b.stop()
				}
				next := s.join(t, "team-b", w)
				for range 10 {
					next.expect(t, "new replica", true)
					if all {
						b.expect(t, "existing replica", true)
					}
					time.Sleep(renewInterval)
				}
				if next.activations() != 1 {
					t.Errorf("%d activations, want 1", next.activations())
				}

				// The older release returns and renews its Lease.
				a = s.join(t, "team-a", w)
				a.expect(t, "back", true)
				time.Sleep(2 * renewInterval)
				a.expect(t, "back", true)
				next.expect(t, "the older release is back", false, "team-a")
				if all {
					b.stop()
				}
				a.stop()
				next.stop()
			})
		})
	}
}

// A replica that starts with a held Lease yields once it sees an older release renew.
func TestRestartYieldsToOlderActiveRelease(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		w := Watches{Class: "coxswain"}
		a := s.join(t, "team-a", w)
		time.Sleep(2 * time.Second)
		b := s.join(t, "team-b", w)
		a.stop()
		time.Sleep(10 * time.Minute)
		b.expect(t, "alone", true)
		b.stop()
		a = s.join(t, "team-a", w)
		time.Sleep(time.Hour)
		b = s.join(t, "team-b", w)
		time.Sleep(2 * renewInterval)
		a.expect(t, "the older", true)
		b.expect(t, "the younger", false, "team-a")
		a.stop()
		b.stop()
	})
}

// Results of permission checks are cached, and a failed check changes no release's state.
func TestFailedPermissionCheckChangesNothing(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		s.deny("tenant")
		tenant := s.join(t, "tenant", Watches{Class: "coxswain"})
		time.Sleep(2 * time.Second)
		a := s.join(t, "team-a", Watches{Class: "coxswain"})
		a.expect(t, "before", true)
		time.Sleep(deniedTTL - renewInterval)
		if asked := s.failReviews(true); asked > 4 {
			t.Errorf("%d permission checks within %s, want at most 4", asked, deniedTTL)
		}
		time.Sleep(10 * time.Minute)
		a.expect(t, "while checks fail", true)
		b := s.join(t, "team-b", Watches{Class: "b", Namespaces: []string{"team-b"}})
		b.expect(t, "started while checks fail", false, "not known yet")
		s.failReviews(false)
		time.Sleep(2 * renewInterval)
		a.expect(t, "again", true)
		b.expect(t, "again", false, "team-a") // team-a kept renewing its Lease
		if a.activations() != 1 {
			t.Errorf("%d activations, want 1", a.activations())
		}
		for _, m := range []*replica{tenant, a, b} {
			m.stop()
		}
	})
}

// A user in a release namespace adds the label to an older Lease of another application.
func TestMalformedLeaseIsIgnored(t *testing.T) {
	all := Watches{Class: "coxswain"}
	for name, l := range map[string]metav1.ObjectMeta{
		"no annotation":                {Name: "some-app"},
		"no annotation, matching name": {Name: nameOf("")},
		"arbitrary name":               {Name: "some-app", Annotations: map[string]string{Annotation: all.encode()}},
		"name of a different claim":    {Name: all.name(), Annotations: map[string]string{Annotation: `{"gatewayClass":"c"}`}},
		"invalid JSON":                 {Name: nameOf("{"), Annotations: map[string]string{Annotation: "{"}},
		"no GatewayClass":              {Name: nameOf("{}"), Annotations: map[string]string{Annotation: "{}"}},
		"own namespace missing":        {Name: Watches{Class: "c", Namespaces: []string{"team-b"}}.name(), Annotations: map[string]string{Annotation: Watches{Class: "c", Namespaces: []string{"team-b"}}.encode()}},
		"annotation too long":          {Name: nameOf(all.encode() + strings.Repeat(" ", maxAnnotation)), Annotations: map[string]string{Annotation: all.encode() + strings.Repeat(" ", maxAnnotation)}},
	} {
		t.Run(name, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *fakeStore) {
				holder := "app-0"
				l.Namespace, l.CreationTimestamp = "team-a", metav1.NewTime(time.Now().Add(-time.Hour))
				app := &coordinationv1.Lease{ObjectMeta: l, Spec: coordinationv1.LeaseSpec{HolderIdentity: &holder}}
				s.put(app)
				b := s.join(t, "team-b", Watches{Class: "b", Namespaces: []string{"team-b"}})
				b.expect(t, "before", true)
				app.Labels = map[string]string{Label: "aether"}
				for range 12 { // the application keeps renewing it
					s.put(app)
					time.Sleep(renewInterval)
				}
				b.expect(t, "it has the label", true)
				b.stop()
			})
		})
	}
}

func TestLeaseWithUnknownFieldsIsHonored(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		text := `{"gatewayClass":"coxswain","selector":{}}`
		holder := "x"
		s.put(&coordinationv1.Lease{
			ObjectMeta: metav1.ObjectMeta{Namespace: "team-a", Name: nameOf(text), Labels: map[string]string{Label: "next"}, Annotations: map[string]string{Annotation: text}},
			Spec:       coordinationv1.LeaseSpec{HolderIdentity: &holder},
		})
		b := s.join(t, "team-b", Watches{Class: "b", Namespaces: []string{"team-b"}})
		b.expect(t, "it counts", false, "release next of namespace team-a", "namespace team-b", "Lease team-a/aether-release-")
		time.Sleep(leaseDuration + 2*renewInterval)
		b.expect(t, "after it expired", true)
		b.stop()
	})
}

// A user in a release namespace creates a Lease that claims more than that release can access.
func TestClaimBeyondPermissionsIsIgnored(t *testing.T) {
	its := Watches{Class: "a", Namespaces: []string{"team-a", "x"}}
	for name, c := range map[string]struct {
		claimed, ours Watches
		active        bool
	}{
		"unauthorized claim of all namespaces, against some": {Watches{Class: "a"}, Watches{Class: "b", Namespaces: []string{"team-b"}}, true},
		"unauthorized claim of all namespaces, against all":  {Watches{Class: "a"}, Watches{Class: "b"}, true},
		"unauthorized namespace":                             {Watches{Class: "a", Namespaces: []string{"team-a", "team-b"}}, Watches{Class: "b", Namespaces: []string{"team-b"}}, true},
		"unauthorized class":                                 {Watches{Class: "b", Namespaces: []string{"team-a"}}, Watches{Class: "b", Namespaces: []string{"team-b"}}, true},
		"authorized namespaces, against all":                 {its, Watches{Class: "b"}, false},
		"authorized shared namespace":                        {its, Watches{Class: "b", Namespaces: []string{"team-b", "x"}}, false},
		"authorized shared class":                            {Watches{Class: "a", Namespaces: []string{"team-a"}}, Watches{Class: "a", Namespaces: []string{"team-b"}}, false},
	} {
		t.Run(name, func(t *testing.T) {
			withStore(t, func(t *testing.T, s *fakeStore) {
				s.bound = map[string][]Permission{"team-a": {{Namespace: "team-a"}, {Namespace: "x"}, {Class: "a"}}}
				a := s.join(t, "team-a", c.claimed)
				time.Sleep(2 * time.Second)
				b := s.join(t, "team-b", c.ours)
				time.Sleep(10 * time.Minute)
				b.expect(t, "beside it", c.active)
				a.stop()
				b.stop()
			})
		})
	}
}

func TestMissingLabelOnOwnLeaseIsRestored(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		w := Watches{Class: "coxswain"}
		s.put(&coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: "team-a", Name: w.name()}})
		a := s.join(t, "team-a", w)
		a.expect(t, "the Lease existed without the label", true)
		if n := s.labeled(); n != 1 {
			t.Errorf("%d labeled Leases, want 1", n)
		}
		a.stop()
	})
}

func TestLeaseIsRenewedWhileListsTimeOut(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		w := Watches{Class: "coxswain"}
		a := s.join(t, "team-a", w)
		s.mu.Lock()
		s.stalled = true
		s.mu.Unlock()
		time.Sleep(10 * leaseDuration)
		a.expect(t, "lists time out", true)
		if l, err := s.Get(t.Context(), "team-a", w.name()); err != nil || time.Since(l.Spec.RenewTime.Time) >= leaseDuration {
			t.Errorf("the Lease has expired: %v, %v", l, err)
		}
		a.stop()
	})
}

func TestWhileReturnsFunctionError(t *testing.T) {
	withStore(t, func(t *testing.T, s *fakeStore) {
		a := s.join(t, "team-a", Watches{Class: "coxswain"})
		broken := errors.New("broken")
		if err := a.While(t.Context(), func(context.Context) error { return broken }); !errors.Is(err, broken) {
			t.Errorf("got %v", err)
		}
		a.stop()
	})
}

func TestNewRejectsIncompleteConfig(t *testing.T) {
	s := &fakeStore{}
	for i, c := range []Config{
		{Namespace: "a", Release: "b"},
		{Store: s, Release: "b"},
		{Store: s, Namespace: "a"},
	} {
		if _, err := New(c); err == nil {
			t.Errorf("config %d was accepted", i)
		}
	}
}
