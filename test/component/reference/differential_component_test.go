//go:build component

// Package reference_test compares Envoy's routing decisions with the reference implementation, using
// random routes and requests in both routeScopes modes. To replay one seed, or to run many:
//
//	go test -tags component ./test/component/reference -run Differential -seed 17 -sets 1
//	go test -tags component ./test/component/reference -run Differential -sets 20000 -timeout 0
package reference_test

import (
	"bytes"
	"crypto/x509"
	"flag"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/routing"
	"aether.io/aether/test/component/reference"
	"aether.io/aether/test/framework/admit"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

var (
	firstSeed = flag.Uint64("seed", 1, "seed of the first set of routes")
	sets      = flag.Int("sets", 100, "number of route sets to generate, with consecutive seeds")
	most      = flag.Int("most", 3, "stop after this many sets in which Envoy and the reference differ")
	shrink    = flag.Bool("shrink", true, "reduce a set in which Envoy and the reference differ")
)

// slots is the number of route sets loaded into Envoy at a time, each in both modes.
const slots = 10

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig is a routing graph connected to an Envoy.
type rig struct {
	t       *testing.T
	server  *admit.Server
	graph   *routing.Graph
	plane   *dataplane.Plane
	client  *client
	shared  []object.Object // objects that all route sets refer to
	port    int32           // port of the barrier route; the slots use the ports above it
	applied map[object.Key]object.Object
	batch   int
}

// newRig starts the backends and Envoy.
func newRig(t *testing.T) *rig {
	t.Helper()
	path := programs.Envoy(t)
	addresses, port := startBackends(t, backends)
	ports := make([]int, 1+2*slots*portsPerSet)
	for i := range ports {
		ports[i] = i
	}
	free, err := freeport.Offset(ports...)
	if err != nil {
		t.Fatal(err)
	}
	plane, err := dataplane.Start(t.Context(), dataplane.Config{Envoy: path, Log: os.Stderr})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := plane.Close(); err != nil {
			t.Error(err)
		}
	})
	r := &rig{t: t, plane: plane, client: &client{open: map[string]*connection{}}, port: int32(free), applied: map[object.Key]object.Object{}}
	t.Cleanup(r.client.close)
	if r.server, err = admit.New(); err != nil {
		t.Fatal(err)
	}
	if r.graph, err = routing.New(routing.Config{ControllerName: controller, ReleaseNamespace: release, Address: "127.0.0.1"}); err != nil {
		t.Fatal(err)
	}
	own := keypair.New(t, &x509.Certificate{DNSNames: []string{"*.test"}}, nil) // for every host that the sets use
	r.shared = r.admit(sharedObjects(addresses, port, own.CertPEM(), own.KeyPEM(t)))
	return r
}

// admit applies API server defaults and validation. It fails the test on an invalid object, which
// would be a generator bug.
func (r *rig) admit(objects []object.Object) []object.Object {
	r.t.Helper()
	out := make([]object.Object, len(objects))
	for i, o := range objects {
		admitted, err := r.server.Object(r.t.Context(), o)
		if err != nil {
			r.t.Fatalf("%v\n%s", err, dump(o))
		}
		out[i] = admitted
	}
	return out
}

// run replaces Envoy's configuration with these route sets and waits until they are live.
func (r *rig) run(groups ...[]object.Object) {
	r.t.Helper()
	r.batch++
	want := map[object.Key]object.Object{}
	for _, group := range append(groups, r.shared, r.barrier()) {
		for _, o := range group {
			want[admit.Key(o)] = o
		}
	}
	var changes []object.Change
	for _, k := range slices.SortedFunc(maps.Keys(r.applied), object.Key.Compare) {
		if want[k] == nil {
			changes = append(changes, object.Change{Key: k})
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(want), object.Key.Compare) {
		if r.applied[k] != want[k] {
			changes = append(changes, object.Change{Key: k, Object: want[k]})
		}
	}
	r.applied = want
	outcome, err := r.plane.Apply(r.t.Context(), r.graph.Apply(changes).Resources[scope.SharedPool()])
	if err != nil {
		r.t.Fatal(err)
	}
	if len(outcome.Refused) > 0 {
		r.t.Errorf("Envoy rejected %v", outcome.Refused)
	}
	r.passBarrier()
}

// barrier returns a route that matches only the current batch number. Envoy's worker applies updates
// in order, so the whole batch is live once this route responds.
func (r *rig) barrier() []object.Object {
	gateway := &gatewayv1.Gateway{TypeMeta: kind(gatewayAPI, "Gateway"), ObjectMeta: meta(pool, "barrier")}
	gateway.Spec.GatewayClassName = "single"
	gateway.Spec.Listeners = []gatewayv1.Listener{{Name: "http", Port: r.port, Protocol: gatewayv1.HTTPProtocolType}}
	route := &gatewayv1.HTTPRoute{TypeMeta: kind(gatewayAPI, "HTTPRoute"), ObjectMeta: meta(pool, "barrier")}
	route.Spec.ParentRefs = []gatewayv1.ParentReference{{Name: "barrier"}}
	route.Spec.Rules = []gatewayv1.HTTPRouteRule{{
		Matches:     []gatewayv1.HTTPRouteMatch{{Headers: []gatewayv1.HTTPHeaderMatch{{Name: "Batch", Value: fmt.Sprint(r.batch)}}}},
		BackendRefs: []gatewayv1.HTTPBackendRef{{BackendRef: gatewayv1.BackendRef{BackendObjectReference: gatewayv1.BackendObjectReference{Name: "b0", Port: new(int32(80))}}}},
	}}
	return r.admit([]object.Object{gateway, route})
}

func (r *rig) passBarrier() {
	r.t.Helper()
	q := reference.Request{Port: r.port, Method: "GET", Target: "/", Host: "barrier", Headers: []reference.Header{{Name: "Batch", Value: fmt.Sprint(r.batch)}}}
	wait.Equal(r.t, "the barrier", pool+"/b0:80", func() string { return r.client.send(q) })
}

// at returns the placement for a slot and GatewayClass.
func (r *rig) at(slot int, class string) placement {
	port := r.port + 1 + int32(slot)*2*portsPerSet
	if class == "perhost" {
		port += portsPerSet
	}
	return placement{prefix: fmt.Sprintf("%c%d", class[0], slot), class: class, port: port}
}

// differs describes how Envoy and the reference disagree on a request, or returns "" if they agree.
func (r *rig) differs(objects []object.Object, q reference.Request) string {
	difference, _ := r.compare(objects, q)
	return difference
}

func (r *rig) compare(objects []object.Object, q reference.Request) (difference, got string) {
	want := reference.New(controller, append(slices.Clone(r.shared), objects...)...).Answer(q)
	got = r.client.send(q)
	if slices.Contains(want.Outcomes, got) {
		return "", got
	}
	return fmt.Sprintf("%s\nEnvoy: %s\nreference: %s (%s)", describe(q), got, strings.Join(want.Outcomes, " or "), want.Why), got
}

func describe(q reference.Request) string {
	text := fmt.Sprintf("%s %s to %q at port %d", q.Method, q.Target, q.Host, q.Port)
	if q.TLS {
		text += fmt.Sprintf(", TLS with server name %q", q.SNI)
	}
	for _, h := range q.Headers {
		text += fmt.Sprintf(", %s: %s", h.Name, h.Value)
	}
	return text
}

// testCase is a generated route set with its placement and requests.
type testCase struct {
	seed     uint64
	at       placement
	objects  []object.Object
	requests []reference.Request
}

func TestDifferentialAgainstEnvoy(t *testing.T) { compareWithEnvoy(t, *sets) }

func compareWithEnvoy(t *testing.T, count int) {
	r := newRig(t)
	answers, wrongSeeds := map[string]int{}, map[uint64]bool{}
	for done := 0; done < count && len(wrongSeeds) < *most; done += slots {
		var trials []testCase
		var groups [][]object.Object
		for i := range min(slots, count-done) {
			for _, class := range []string{"single", "perhost"} {
				one := testCase{seed: *firstSeed + uint64(done+i), at: r.at(i, class)}
				one.objects, one.requests = generateProtected(one.seed, one.at)
				one.objects = r.admit(one.objects)
				trials, groups = append(trials, one), append(groups, one.objects)
			}
		}
		r.client.close()
		r.run(groups...)
		var wrong []testCase
		for _, one := range trials {
			for _, q := range one.requests {
				difference, got := r.compare(one.objects, q)
				answers[strings.Split(got, "/")[0]]++
				if difference != "" {
					one.requests = []reference.Request{q}
					wrong = append(wrong, one)
					break // one mismatch per set is enough
				}
			}
		}
		for _, one := range wrong {
			r.report(one)
			wrongSeeds[one.seed] = true
		}
	}
	t.Logf("outcomes for %d sets in both modes: %v", count, answers)
	for _, answer := range []string{pool, "401", "403", "404", "421", "500", "503", reference.Closed} { // the generator must cover every outcome
		if answers[answer] == 0 && count >= 100 {
			t.Errorf("no request had outcome %s", answer)
		}
	}
}

// report minimizes a mismatch and fails the test with it.
func (r *rig) report(one testCase) {
	q := one.requests[0]
	objects := r.reduce(one.objects, q)
	r.t.Errorf("seed %d, %s: %s\n%s", one.seed, one.at.class, r.differs(objects, q), dump(objects...))
}

func dump(objects ...object.Object) string {
	var b strings.Builder
	for _, o := range objects {
		if r, ok := o.(*gatewayv1.ReferenceGrant); ok && len(r.Spec.To) == 2 && r.Spec.To[1].Name == nil {
			continue // an unrestricted grant is irrelevant to the failure
		}
		text, _ := yaml.Marshal(o)
		text, _, _ = bytes.Cut(text, []byte("\nstatus:"))
		fmt.Fprintf(&b, "---\n%s\n", text)
	}
	return b.String()
}
