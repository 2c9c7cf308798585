//go:build component

package xds

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/wait"
)

const tableName = "ns/gw/80"

// backend starts a server that responds with name, and returns its port.
func backend(t *testing.T, name string) int {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, name) }))
	t.Cleanup(s.Close)
	return s.Listener.Addr().(*net.TCPAddr).Port
}

// table replaces the scopes and the listener with a route table. hosts maps each host to its cluster.
func (r *fixture) table(perHost bool, hosts map[string]string) {
	r.t.Helper()
	put := func(m interface {
		Resource() (*resource.Resource, error)
	},
	) {
		r.t.Helper()
		res, err := m.Resource()
		if err != nil {
			r.t.Fatal(err)
		}
		r.res[res.Name] = res
	}
	for n := range r.res {
		if n.TypeURL == envoy.ScopedRouteType {
			r.drop(n)
		}
	}
	star := envoy.Scope{Table: tableName, Host: "*", PerHost: perHost}
	for host, cluster := range hosts {
		v := envoy.VirtualHost{Host: host, Routes: []envoy.Route{{
			Name: "ns/" + host, Path: envoy.PathMatch{Kind: envoy.PathPrefix, Value: "/"},
			Backends: []envoy.WeightedBackend{{Cluster: cluster, Weight: 1}},
		}}}
		if perHost && !strings.HasPrefix(host, "*") {
			put(envoy.Scope{Table: tableName, Host: host, PerHost: true, VirtualHosts: []envoy.VirtualHost{v}})
			continue
		}
		star.VirtualHosts = append(star.VirtualHosts, v)
	}
	put(star)
	put(envoy.Layout{Table: tableName, PerHost: perHost})
	put(envoy.Listener{
		Name: tableName, Address: "127.0.0.1", Port: uint32(r.port),
		Chains: []envoy.Chain{{Name: tableName, FollowsLayout: true}},
	})
}

// scopes counts the scopes that Envoy has.
func (r *fixture) scopes(admin *envoyadmin.Client) int {
	var dump struct {
		Configs []struct {
			Dynamic []struct {
				Scopes []any `json:"scoped_route_configs"`
			} `json:"dynamic_scoped_route_configs"`
		} `json:"configs"`
	}
	if admin.GetJSON(r.t.Context(), "/config_dump", &dump) != nil {
		return -1
	}
	n := 0
	for _, c := range dump.Configs {
		for _, d := range c.Dynamic {
			n += len(d.Scopes)
		}
	}
	return n
}

func TestLayoutChangeKeepsRoutingOnExistingConnections(t *testing.T) {
	r := newFixture(t, "--drain-time-s", "0")
	few := map[string]string{"f.ft.com": "ns/exact/80", "*.ft.com": "ns/wild/80", "*": "ns/any/80"}
	for _, name := range []string{"exact", "wild", "any"} {
		r.cluster("ns/" + name + "/80")
		r.endpoints("ns/"+name+"/80", backend(t, name))
	}
	many := maps.Clone(few)
	for i := range 300 {
		many[fmt.Sprintf("h%d.ft.com", i)] = "ns/exact/80"
	}
	r.table(false, few)
	r.clean(r.apply(true))

	admin := envoyadmin.New(r.dir + "/admin.sock")
	defer admin.Close()
	ctx, cancel := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	var answers atomic.Int64
	more := func() {
		for _, h2 := range []bool{false, true} { // some connections start in each layout
			clients.Go(func() { r.requestContinuously(ctx, h2, &answers) })
		}
		from := answers.Load()
		wait.Until(r.t, "answers", func() bool { return answers.Load() > from+200 })
	}
	more()
	for range 2 {
		r.table(true, many)
		r.clean(r.apply(false))
		wait.Until(r.t, "removal of the single scope", func() bool { return r.scopes(admin) == 302 })
		more()
		r.table(false, few)
		r.clean(r.apply(false))
		wait.Until(r.t, "removal of the per-host scopes", func() bool { return r.scopes(admin) == 1 })
		more()
	}
}

// requestContinuously sends requests on one connection, which must stay open, and checks which backend responds.
func (r *fixture) requestContinuously(ctx context.Context, h2 bool, answers *atomic.Int64) {
	tr := &http.Transport{MaxConnsPerHost: 1, Protocols: new(http.Protocols)}
	var dials atomic.Int64
	tr.DialContext = func(dialing context.Context, network, address string) (net.Conn, error) {
		if dials.Add(1) > 1 && ctx.Err() == nil {
			r.t.Error("Envoy closed a connection")
		}
		return new(net.Dialer).DialContext(dialing, network, address)
	}
	tr.Protocols.SetHTTP1(!h2)
	tr.Protocols.SetUnencryptedHTTP2(h2)
	defer tr.CloseIdleConnections()
	client := &http.Client{Transport: tr, Timeout: 20 * time.Second}
	want := map[string]string{"f.ft.com": "exact", "F.ft.com:80": "exact", "x.ft.com": "wild", "X.ft.com.": "wild", "other.test": "any"}
	for ctx.Err() == nil {
		for host, name := range want {
			req, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d/", r.port), http.NoBody)
			if err != nil {
				r.t.Error(err)
				return
			}
			req.Host = host
			resp, err := client.Do(req)
			if err != nil {
				continue
			}
			body, err := io.ReadAll(resp.Body)
			_ = resp.Body.Close()
			if err != nil {
				continue
			}
			if string(body) != name || resp.StatusCode != http.StatusOK {
				r.t.Errorf("%s (%s): %d by %q, want %q", host, resp.Proto, resp.StatusCode, body, name)
			}
			answers.Add(1)
		}
	}
}
