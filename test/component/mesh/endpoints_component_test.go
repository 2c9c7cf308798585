//go:build component && linux

package mesh_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestOnlyEnrolledEndpointsGetTLS(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, meshed, plain := r.pod("web", "front"), r.pod("shop", "meshed"), r.plainPod("shop", "plain")
	meshed.serve(t, 8081)
	plain.serve(t, 8082)
	cart := r.service("cart", isHTTP, meshed.endpoint(8081), plain.endpoint(8082))
	r.sync()
	for version, h2 := range versions {
		c, callers := from.client(t, h2), map[string]string{}
		for range 40 {
			got := c.get(cart.address, "x-forwarded-client-cert", "By=x;URI=forged")
			callers[got.Backend] = got.caller()
		}
		if len(callers) != 2 || callers["meshed"] != from.identity || callers["plain"] != "" {
			t.Errorf("%s: callers by backend: %v", version, callers)
		}
	}
}

func TestChangesOfAServiceTakeEffect(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to, other := r.pod("web", "front"), r.plainPod("shop", "cart"), r.pod("shop", "other")
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP)
	r.sync()
	c := from.client(t, false)
	must.NoError(t, from.isRefused(t, cart.address))

	r.setEndpoints(cart, to.endpoint(echoPort))
	r.sync()
	c.reaches(cart.address, "cart")

	r.enroll(to, identity("shop", "cart"))
	r.setEndpoints(cart, to.endpoint(echoPort))
	r.sync()
	wait.For(t, "the endpoint uses mTLS", func() error {
		if got := c.get(cart.address).caller(); got != from.identity {
			return fmt.Errorf("after the endpoint was enrolled, the caller is %q", got)
		}
		return nil
	})

	// Envoy dials the same address for the new target port.
	to.name = "second-port"
	to.serve(t, 9090)
	to.name = "cart"
	r.setEndpoints(cart, to.endpoint(9090))
	r.sync()
	c.reaches(cart.address, "second-port")

	other.serve(t, echoPort)
	r.setEndpoints(cart, other.endpoint(echoPort))
	r.sync()
	c.reaches(cart.address, "other")
}

func TestClientAffinity(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from := r.pod("web", "front")
	var endpoints []*meshv1.Endpoint
	for _, name := range []string{"a", "b", "c"} {
		p := r.pod("shop", name)
		p.serve(t, echoPort)
		endpoints = append(endpoints, p.endpoint(echoPort))
	}
	for _, http := range []bool{isHTTP, isTCP} {
		s := r.service(fmt.Sprint("http-", http), http)
		s.ClientAffinity = true
		r.setEndpoints(s, endpoints...)
		r.sync()
		c := from.client(t, false)
		c.DisableKeepAlives = true
		if got := c.backends(s.address, 20); len(got) != 1 {
			t.Errorf("%s: requests by backend: %v", s.GetName(), got)
		}
	}
}

func TestUnsentRequestsAreRetried(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, live, stopped, plain := r.pod("web", "front"), r.pod("shop", "live"), r.pod("shop", "stopped"), r.plainPod("shop", "plain")
	server := live.serve(t, echoPort)
	body := strings.Repeat("x", 1<<20)
	for version, h2 := range versions {
		c := from.client(t, h2)
		for _, dead := range []*pod{stopped, plain} {
			// Each case has its own Service, because a plaintext endpoint that refuses connections is soon ejected.
			s := r.service(fmt.Sprint(dead.name, "-", h2), isHTTP, live.endpoint(echoPort), dead.endpoint(echoPort))
			r.sync()
			cluster := "cluster." + mesh.HTTPCluster("shop", s.GetName(), 80)
			wait.For(t, "a request is retried", func() error {
				if got := c.expect(http.StatusOK, http.MethodPost, s.address, body); got.BodyBytes != int64(len(body)) {
					t.Fatalf("%s: the application received %d bytes", version, got.BodyBytes)
				}
				if r.stat(cluster+".upstream_rq_retry") == 0 {
					return fmt.Errorf("%s: no request to endpoint %s was retried", version, dead.name)
				}
				return nil
			})
		}
	}

	none, one := r.service("none", isHTTP, stopped.endpoint(echoPort)), r.service("one", isHTTP, live.endpoint(echoPort))
	r.sync()
	c := from.client(t, false)
	if got := c.expect(http.StatusServiceUnavailable, http.MethodPost, none.address, "x"); got.header.Get(mesh.RetriableHeader) != "" {
		t.Errorf("the client received %v", got.header)
	}
	for range 5 {
		c.expect(http.StatusServiceUnavailable, http.MethodPost, one.address, "x",
			echo.IDHeader, "once", "echo-status", "503", "echo-header", mesh.RetriableHeader+": true")
	}
	if n := len(server.Requests("once")); n != 5 {
		t.Errorf("the application processed 5 requests %d times", n)
	}
	for range 5 {
		from.client(t, true).expect(http.StatusServiceUnavailable, http.MethodPost, one.address, "x",
			"content-type", "application/grpc", "echo-status", "503", "echo-header", "grpc-status: 2")
	}
	if r.stat("cluster.shop/one/80.outlier_detection.ejections_enforced_total") != 0 {
		t.Error("the application's own errors ejected its endpoint")
	}
}

// A request that makes its server drop the connection may have crashed it.
func TestADroppedRequestIsRepeatedOnceIfItIsIdempotent(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from := r.pod("web", "front")
	var attempts atomic.Int32
	crashing := func(pods ...*pod) (endpoints []*meshv1.Endpoint) {
		for _, p := range pods {
			server := &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
				attempts.Add(1)
				panic(http.ErrAbortHandler)
			})}
			listener := p.Listen(t, ":9000")
			go func() { _ = server.Serve(listener) }() // ends with the listener
			endpoints = append(endpoints, p.endpoint(9000))
		}
		return endpoints
	}
	meshed := r.service("meshed", isHTTP, crashing(r.pod("shop", "a"), r.pod("shop", "b"), r.pod("shop", "c"))...)
	plain := r.service("plain", isHTTP, crashing(r.plainPod("shop", "d"), r.plainPod("shop", "e"), r.plainPod("shop", "f"))...)
	r.sync()
	for _, s := range []service{meshed, plain} {
		for method, want := range map[string]int32{http.MethodGet: 2, http.MethodPost: 1} {
			from.client(t, false).expect(http.StatusServiceUnavailable, method, s.address, "")
			if got := attempts.Swap(0); got != want {
				t.Errorf("%s to the Service %s ran %d times, want %d", method, s.GetName(), got, want)
			}
		}
	}
}

// Each old pod stops before its endpoint is removed, as it does when SIGTERM arrives first.
func TestNoRequestIsLostInARollout(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from := r.pod("web", "front")
	start := func(i int) (*pod, *http.Server) {
		p := r.plainPod("shop", fmt.Sprint("cart-", i))
		r.enroll(p, identity("shop", fmt.Sprint("cart-", i/2))) // every other pod also changes the cluster
		server := &http.Server{Protocols: &http.Protocols{}, ReadHeaderTimeout: deadline, Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set(echo.BackendHeader, p.name)
		})}
		server.Protocols.SetHTTP1(true)
		server.Protocols.SetUnencryptedHTTP2(true)
		listener := p.Listen(t, ":8080")
		go func() { _ = server.Serve(listener) }() // ends when the listener closes
		t.Cleanup(func() { _ = server.Close() })
		r.sync()
		return p, server
	}
	old, server := start(0)
	cart := r.service("cart", isHTTP, old.endpoint(echoPort))
	r.sync()

	stop := from.load(t, http.MethodPut, cart.address)
	c := from.client(t, false)
	for i := 1; i <= 4; i++ {
		next, nextServer := start(i)
		r.setEndpoints(cart, old.endpoint(echoPort), next.endpoint(echoPort))
		r.sync()
		wait.For(t, "the next pod answers", func() error {
			if got := c.get(cart.address).header.Get(echo.BackendHeader); got != next.name {
				return fmt.Errorf("requests reach %s, want %s", got, next.name)
			}
			return nil
		})
		must.NoError(r.t, server.Shutdown(t.Context()))
		for range 20 {
			c.expect(http.StatusOK, http.MethodPost, cart.address, "x")
		}
		r.setEndpoints(cart, next.endpoint(echoPort))
		r.sync()
		old, server = next, nextServer
	}
	must.NoError(r.t, stop())
}

func TestNoRequestIsLostWhenTheOnlyEndpointJoinsOrLeaves(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	r.permissive = true
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	plain := to.endpoint(echoPort)
	plain.Identity = ""
	cart := r.service("cart", isHTTP, plain)
	r.sync()
	c, stop := from.client(t, false), from.load(t, http.MethodPost, cart.address)
	for i := range 20 {
		endpoint, caller := to.endpoint(echoPort), from.identity
		if i%2 == 1 {
			endpoint, caller = plain, ""
		}
		r.setEndpoints(cart, endpoint)
		r.sync()
		wait.For(t, "the caller changes", func() error {
			if got := c.get(cart.address).caller(); got != caller {
				return fmt.Errorf("the caller is %q, want %q", got, caller)
			}
			return nil
		})
	}
	must.NoError(r.t, stop())
}

// setRoutes attaches routes to a Service, as the controller does.
func (r *rig) setRoutes(s service, backends []string, callers ...envoy.CallerRoutes) {
	r.t.Helper()
	routed := &meshv1.RoutedPort{Port: &meshv1.PortRef{Namespace: "shop", Name: s.GetName(), Port: 80}}
	for _, name := range backends {
		routed.Backends = append(routed.Backends, &meshv1.PortRef{Namespace: "shop", Name: name, Port: 80})
	}
	own := mesh.HTTPCluster("shop", s.GetName(), 80)
	scope, err := envoy.ServiceScope{Address: netip.MustParseAddrPort(s.address), Cluster: own, Callers: callers}.Resource()
	must.NoError(r.t, err)
	r.put(plan.Mesh, own, routed)
	r.putResource(plan.Mesh, scope)
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	bothModes(t, func(t *testing.T, r *rig) {
		front, local, v1, v2 := r.pod("web", "front"), r.pod("shop", "local"), r.pod("shop", "v1"), r.pod("shop", "v2")
		v1.serve(t, echoPort)
		mirror := v2.serve(t, echoPort)
		cart := r.service("cart", isTCP, v1.endpoint(echoPort))
		r.service("v2", isTCP, v2.endpoint(echoPort))
		to := func(path, service string) route.Route {
			return route.Route{Name: path, Path: route.PathMatch{Value: path}, Backends: []route.Backend{{Cluster: "shop/" + service + "/80", Weight: 1}}}
		}
		mirrored := to("/mirror", "cart")
		mirrored.Mirrors = []route.Mirror{{Cluster: "shop/v2/80", PerMillion: route.Million}}
		grpc := mirrored
		grpc.Name, grpc.Path.Value, grpc.GRPC = "grpc", "/grpc", true
		r.setRoutes(cart, []string{"cart", "missing", "v2"},
			envoy.CallerRoutes{Namespace: "web", Routes: []route.Route{to("/", "v2")}},
			envoy.CallerRoutes{Routes: []route.Route{to("/own", "cart"), to("/missing", "missing"), mirrored, grpc}})
		r.sync()

		if got := front.client(t, false).get(cart.address + "/own"); got.Backend != "v2" || got.caller() != front.identity || len(got.Headers) != 2 {
			t.Errorf("consumer route: the application received %s", got.body)
		}
		c := local.client(t, false)
		c.reaches(cart.address+"/own", "v1")
		c.expect(http.StatusServiceUnavailable, http.MethodGet, cart.address+"/missing", "")
		c.expect(http.StatusNotFound, http.MethodGet, cart.address+"/other", "", "x-aether-scope", "mesh/198.19.0.2:80")
		for path, version := range map[string]string{"/mirror": "HTTP/1.1", "/grpc": "HTTP/2.0"} {
			for _, caller := range []*pod{local, v1} {
				id := path + caller.name
				caller.client(t, versions[version]).expect(http.StatusOK, http.MethodPost, cart.address+path, "body",
					echo.IDHeader, id, "x-aether-mirror-secret", "client/"+front.identity)
				wait.For(t, "the request is mirrored", func() error {
					seen := mirror.Requests(id)
					if len(seen) != 1 || (reply{Seen: seen[0]}).caller() != caller.identity || seen[0].Protocol != version ||
						seen[0].Body != "body" || strings.Contains(fmt.Sprint(seen[0].Headers), "x-aether") {
						return fmt.Errorf("the mirror received %+v", seen)
					}
					return nil
				})
			}
		}

		// Without routes the port is TCP again, but the open connection still reaches the HTTP listener.
		r.planner.Update(plan.Mesh, resource.Update{Full: true})
		r.sync()
		c.reaches(cart.address+"/other", "v1")
		local.client(t, false).reaches(cart.address+"/other", "v1")
	})
}
