//go:build component

package fuzz_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"slices"
	"testing"
	"time"

	routev3 "github.com/envoyproxy/go-control-plane/envoy/config/route/v3"
	"go.uber.org/goleak"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/admit"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const waitTimeout = time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// rig runs an Envoy with a control route that must keep working whatever else is configured.
type rig struct {
	t       *testing.T
	plane   *dataplane.Plane
	control []object.Object
	client  *http.Client
	port    int
}

func newRig(t *testing.T, server *admit.Server, port int) *rig {
	t.Helper()
	path := programs.Envoy(t)
	r := &rig{t: t, port: port, client: &http.Client{Timeout: waitTimeout, Transport: &http.Transport{DisableKeepAlives: true}}}
	r.start(path)
	backend, err := instance.StartBackend("control", 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(backend.Close)
	for _, text := range []string{
		`{"apiVersion": "gateway.networking.k8s.io/v1", "kind": "GatewayClass", "metadata": {"name": "control"}, "spec": {"controllerName": "` + controller + `"}}`,
		fmt.Sprintf(`{"apiVersion": "gateway.networking.k8s.io/v1", "kind": "Gateway", "metadata": {"name": "control", "namespace": "control"}, "spec": {"gatewayClassName": "control", "listeners": [{"name": "http", "port": %d, "protocol": "HTTP"}]}}`, port),
		`{"apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {"name": "control", "namespace": "control"}, "spec": {"parentRefs": [{"name": "control"}], "rules": [{"backendRefs": [{"name": "control", "port": 80}]}]}}`,
		`{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "control", "namespace": "control"}, "spec": {"ports": [{"port": 80}]}}`,
		fmt.Sprintf(`{"apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice", "metadata": {"name": "control", "namespace": "control", "labels": {"kubernetes.io/service-name": "control"}}, "addressType": "IPv4", "ports": [{"port": %d}], "endpoints": [{"addresses": ["127.0.0.1"]}]}`, backend.Port),
	} {
		o, err := server.JSON(t.Context(), json.RawMessage(text))
		if err != nil {
			t.Fatal(err)
		}
		r.control = append(r.control, o)
	}
	return r
}

func (r *rig) start(path string) {
	plane, err := dataplane.Start(r.t.Context(), dataplane.Config{Envoy: path, Log: os.Stderr})
	if err != nil {
		r.t.Fatal(err)
	}
	r.plane = plane
	r.t.Cleanup(func() {
		if err := plane.Close(); err != nil {
			r.t.Error(err)
		}
	})
}

// try compiles the objects and applies each scope's resources to Envoy in turn. It returns an error if
// Envoy rejects a resource or the control route stops working.
func (r *rig) try(objects []object.Object) error {
	byScope := compile(append(slices.Clone(objects), r.control...)).byScope
	shared := scope.SharedPool()
	for _, s := range append(slices.DeleteFunc(slices.Collect(maps.Keys(byScope)), func(s scope.Scope) bool { return s == shared }), shared) {
		ctx, cancel := context.WithTimeout(r.t.Context(), waitTimeout)
		outcome, err := r.plane.Replace(ctx, byScope[s])
		cancel()
		if err != nil {
			return fmt.Errorf("scope %s: %w", s, err)
		}
		if len(outcome.Refused) > 0 {
			return fmt.Errorf("scope %s: Envoy rejected %s: %s", s, outcome.Refused[0].Name, outcome.Refused[0].Detail)
		}
	}
	return r.waitForControl()
}

// waitForControl waits until the control route returns 200. Its listener is recreated after Envoy has
// run another scope.
func (r *rig) waitForControl() error {
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	return wait.Poll(ctx, func(context.Context) error {
		select {
		case <-r.plane.Exited():
			return wait.Stop(dataplane.ErrExited)
		default:
		}
		got := 0
		if resp, err := r.client.Get(fmt.Sprintf("http://127.0.0.1:%d/", r.port)); err == nil {
			got = resp.StatusCode
			_ = resp.Body.Close()
		}
		return wait.Expect(got == http.StatusOK, "the control route answers %d", got)
	})
}

func TestEnvoyAcceptsAllAdmittedObjects(t *testing.T) {
	server, err := admit.New()
	if err != nil {
		t.Fatal(err)
	}
	base, err := freeport.Offset(0, 1, 2, 3, 4, 5)
	if err != nil {
		t.Fatal(err)
	}
	r, all := newRig(t, server, base), loadSchemas(t)
	for i := range *sets {
		seed := *firstSeed + uint64(i)
		g := newGenerator(t, server, all)
		for n := range 5 {
			g.ports = append(g.ports[:n], int32(base+1+n))
		}
		objects := g.set(seeded(seed))
		if err := r.try(objects); err != nil {
			select {
			case <-r.plane.Exited():
				t.Fatalf("seed %d: %v\n%s", seed, err, describe(objects))
			default:
			}
			less := reduce(objects, func(o []object.Object) bool { return r.try(o) != nil })
			t.Fatalf("seed %d: %v; minimized:\n%v\n%s", seed, err, r.try(less), describe(less))
		}
	}
}

// This tests the rig itself: the other tests are meaningful only if it can detect failures.
func TestRigDetectsRejectionAndBrokenControlRoute(t *testing.T) {
	server, err := admit.New()
	if err != nil {
		t.Fatal(err)
	}
	port, err := freeport.Offset(0)
	if err != nil {
		t.Fatal(err)
	}
	r := newRig(t, server, port)
	if err := r.try(nil); err != nil {
		t.Fatal(err)
	}
	bad, err := resource.New("bad", &routev3.ScopedRouteConfiguration{Name: "bad"}) // invalid because it has no key
	if err != nil {
		t.Fatal(err)
	}
	outcome, err := r.plane.Apply(t.Context(), resource.Delta{Changed: []*resource.Resource{bad}})
	if err != nil || len(outcome.Refused) != 1 || outcome.Refused[0].Name != bad.Name {
		t.Errorf("a scope without a key: %v, %v", outcome, err)
	}
	r.control = r.control[:2] // keep only the GatewayClass and the Gateway
	if _, err := r.plane.Replace(t.Context(), compile(r.control).byScope[scope.SharedPool()]); err != nil {
		t.Fatal(err)
	}
	resp, err := r.client.Get(fmt.Sprintf("http://127.0.0.1:%d/", r.port))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusNotFound {
		t.Errorf("got status %d without the control route, want 404", resp.StatusCode)
	}
}
