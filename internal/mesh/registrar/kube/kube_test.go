package kube

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const timeout = 30 * time.Second

// api is an API server whose watches never deliver an event, as after an etcd restore.
type api struct {
	mu        sync.Mutex // guards the fields below
	version   int
	services  []string
	forbidden string // requests whose path contains this text get 403; empty means none
}

func (a *api) set(edit func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	edit()
}

func (a *api) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	a.mu.Lock()
	version, services, forbidden := a.version, a.services, a.forbidden
	a.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	kind := map[string]metav1.TypeMeta{
		"pods": {APIVersion: "v1", Kind: "PodList"}, "services": {APIVersion: "v1", Kind: "ServiceList"},
		"nodes":          {APIVersion: "v1", Kind: "NodeList"},
		"endpointslices": {APIVersion: "discovery.k8s.io/v1", Kind: "EndpointSliceList"},

		"referencegrants": {APIVersion: "gateway.networking.k8s.io/v1beta1", Kind: "ReferenceGrantList"},
	}[path.Base(r.URL.Path)]
	switch {
	case forbidden != "" && strings.Contains(r.URL.Path, forbidden):
		w.WriteHeader(http.StatusForbidden)
	case kind.Kind == "":
		w.WriteHeader(http.StatusNotFound)
	case r.URL.Query().Has("sendInitialEvents"):
		w.WriteHeader(http.StatusUnprocessableEntity)
	case r.URL.Query().Has("watch"):
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	default:
		list := corev1.ServiceList{TypeMeta: kind, ListMeta: metav1.ListMeta{ResourceVersion: strconv.Itoa(version)}}
		for _, name := range services {
			if kind.Kind == "ServiceList" {
				list.Items = append(list.Items, corev1.Service{
					ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}, Spec: corev1.ServiceSpec{ClusterIPs: []string{"10.96.0.1"}},
				})
			}
		}
		_ = json.NewEncoder(w).Encode(list)
	}
}

// start runs a backend. Each delta arrives as text, such as "+shop/cart -shop/db".
func start(t *testing.T, a *api, namespaces ...string) (*Backend, <-chan string) {
	t.Helper()
	server := httptest.NewServer(a)
	t.Cleanup(server.Close)
	b, err := New(Config{Client: &rest.Config{Host: server.URL}, Namespaces: namespaces, SyncInterval: 20 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	deltas := make(chan string, 16)
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		err := b.Run(t.Context(), func(d resource.Delta) {
			var words []string
			for _, r := range d.Changed {
				words = append(words, "+"+r.Name.Name)
			}
			for _, n := range d.Removed {
				words = append(words, "-"+n.Name)
			}
			deltas <- strings.Join(words, " ")
		})
		if err != context.Canceled { //nolint:errorlint // Run returns ctx.Err() itself
			t.Error(err)
		}
	})
	return b, deltas
}

func expect(t *testing.T, deltas <-chan string, want string) {
	t.Helper()
	select {
	case got := <-deltas:
		if got != want {
			t.Fatalf("published %q, want %q", got, want)
		}
	case <-time.After(timeout):
		t.Fatalf("timed out waiting for %q", want)
	}
}

// awaitCheck waits until the error of Check contains text, or until Check succeeds if text is empty.
func awaitCheck(t *testing.T, b *Backend, text string) {
	t.Helper()
	wait.For(t, "the result of Check", func() error {
		err := b.Check()
		return wait.Expect(err == nil && text == "" || err != nil && text != "" && strings.Contains(err.Error(), text), "got %v, want %q", err, text)
	})
}

func TestNothingIsPublishedUntilEveryKindIsListed(t *testing.T) {
	a := &api{version: 1, services: []string{"cart"}, forbidden: "endpointslices"}
	b, deltas := start(t, a)
	awaitCheck(t, b, "list endpointslices: ")
	if len(deltas) > 0 {
		t.Fatalf("published %q", <-deltas)
	}
	a.set(func() { a.forbidden = "" })
	expect(t, deltas, "+shop/cart")
	awaitCheck(t, b, "")
}

func TestMissingNamespaceIsEmpty(t *testing.T) {
	b, deltas := start(t, &api{version: 1, forbidden: "/gone/"}, "shop", "gone")
	expect(t, deltas, "")
	awaitCheck(t, b, "")
}

func TestRestoredAPIServerIsListedAgain(t *testing.T) {
	a := &api{version: 100, services: []string{"cart", "db"}}
	_, deltas := start(t, a)
	expect(t, deltas, "+shop/cart +shop/db")
	a.set(func() { a.version, a.services = 50, []string{"cart", "old"} })
	expect(t, deltas, "+shop/old -shop/db")
}

func TestStalledWatchIsListedAgain(t *testing.T) {
	a := &api{version: 1}
	b, deltas := start(t, a)
	expect(t, deltas, "")
	a.set(func() { a.version, a.services = 2, []string{"cart"} })
	for _, w := range b.watches {
		w.mu.Lock()
		w.state.heard = time.Now().Add(-maxSilence)
		w.mu.Unlock()
	}
	expect(t, deltas, "+shop/cart")
}

func TestCheckFailsOnlyWhileAllWatchesFail(t *testing.T) {
	a := &api{version: 1, services: []string{"cart"}}
	b, deltas := start(t, a)
	expect(t, deltas, "+shop/cart")
	a.set(func() { a.forbidden = "/" })
	awaitCheck(t, b, "all watches are failing")
	a.set(func() { a.forbidden = "pods" })
	awaitCheck(t, b, "")
	if len(deltas) > 0 {
		t.Errorf("the failure published %q", <-deltas)
	}
}

func TestTrimKeepsOnlyThePodFieldsOfTheJoin(t *testing.T) {
	want := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "a", UID: "1", CreationTimestamp: metav1.Unix(1, 0), DeletionTimestamp: new(metav1.Unix(2, 0))},
		Spec:       corev1.PodSpec{NodeName: "n1", ServiceAccountName: "cart", HostNetwork: true},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, PodIPs: []corev1.PodIP{{IP: "10.0.0.1"}}, Conditions: []corev1.PodCondition{
			{Type: "aether.io/Meshed", Status: corev1.ConditionTrue}, {Type: corev1.PodReady, Status: corev1.ConditionFalse},
		}},
	}
	got := want.DeepCopy()
	got.Annotations, got.Spec.Containers = map[string]string{"a": "b"}, []corev1.Container{{Name: "app"}}
	got.Status.Conditions = append(got.Status.Conditions, corev1.PodCondition{Type: corev1.PodScheduled})
	for range 2 {
		trim(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func TestTrimKeepsTheMeshLabelsAndLoadBalancerOfAService(t *testing.T) {
	want := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: "cart", Labels: map[string]string{mesh.ExportLabel: "true", mesh.HTTPLabel: ""}},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, Ports: []corev1.ServicePort{{Port: 80, NodePort: 30080}}},
	}
	want.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: "192.0.2.1", IPMode: new(corev1.LoadBalancerIPModeProxy)}}
	got := want.DeepCopy()
	got.Labels["app"], got.Status.Conditions = "cart", []metav1.Condition{{Type: "Other"}}
	for range 2 {
		trim(got)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func TestNodeHeartbeatsAreNotQueued(t *testing.T) {
	s := &store{kind: object.Node, queue: newQueue(), keys: map[object.Key]*corev1.Node{}}
	for i, step := range []struct {
		name, zone, ip string
		apply          func(*corev1.Node) error
		want           int
	}{
		{name: "a new node", zone: "a", ip: "10.0.0.1", want: 1},
		{name: "a heartbeat", zone: "a", ip: "10.0.0.1"},
		{name: "another address", zone: "a", ip: "10.0.0.2", want: 1},
		{name: "another zone", zone: "b", ip: "10.0.0.2", want: 1},
		{name: "a deletion", zone: "b", ip: "10.0.0.2", apply: func(n *corev1.Node) error { return s.Delete(n) }, want: 1},
		{name: "the same node again", zone: "b", ip: "10.0.0.2", want: 1},
	} {
		node := &corev1.Node{
			ObjectMeta: metav1.ObjectMeta{Name: "n1", ResourceVersion: strconv.Itoa(i), Labels: map[string]string{corev1.LabelTopologyZone: step.zone}},
			Status: corev1.NodeStatus{
				Addresses:  []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: step.ip}},
				Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, LastHeartbeatTime: metav1.Unix(int64(i), 0)}},
			},
		}
		if step.apply == nil {
			step.apply = func(n *corev1.Node) error { return s.Update(n) }
		}
		if err := step.apply(node); err != nil {
			t.Fatal(err)
		}
		if changes, _, _ := s.queue.take(); len(changes) != step.want {
			t.Errorf("%s queued %d changes, want %d", step.name, len(changes), step.want)
		}
	}
}
