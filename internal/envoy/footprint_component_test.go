//go:build component

package envoy_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/envoy/footprint"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/envoy/route"
	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// allocated returns Envoy's allocated bytes once 100 consecutive samples each differ by at most 0.1%.
func (r *rig) allocated(t *testing.T) int64 {
	t.Helper()
	var last int64
	same := 0
	wait.Until(t, "memory use to stabilize", func() bool {
		var page struct{ Allocated string }
		if err := json.Unmarshal([]byte(r.get("/memory")), &page); err != nil {
			return false
		}
		n, err := strconv.ParseInt(page.Allocated, 10, 64)
		if err != nil {
			return false
		}
		if same++; n-last > n/1000 || last-n > n/1000 {
			same = 0
		}
		last = n
		return same == 100
	}, wait.Dump(func() string { return r.get("/memory") }), wait.Pause(5*time.Millisecond))
	return last
}

// The memory quota rejects routes based on the estimate, so it must be between 0.8 and 3 times Envoy's
// actual use.
func TestFootprintMatchesEnvoyMemory(t *testing.T) {
	const table, routes = "ns/gw/80", 1000
	regex := func(pattern string) func(*envoy.Route) {
		return func(x *envoy.Route) { x.Path = envoy.PathMatch{Kind: envoy.PathRegex, Value: pattern} }
	}
	wild := &route.CORS{Methods: []string{"GET"}}
	for i := range 16 {
		wild.Origins = append(wild.Origins, fmt.Sprintf("https://*.a%d.example:444", i))
	}
	limit := must.Get(traffic.Content{MaxRequestBytes: 1 << 20}.Chains())(t)[0]
	limit.Name = limit.Digest()
	buffer := must.Get(traffic.Buffer{MaxBytes: 1 << 20, BodyLimit: 1 << 20, UnknownLength: true}.Chain())(t)
	buffer.Name, buffer.Footprint = buffer.Digest(), 0
	for name, change := range map[string]func(*envoy.Route){
		"a body limit of its own":    func(x *envoy.Route) { x.Chains = append(x.Chains, limit.Small()) },
		"a limit and a buffer":       func(x *envoy.Route) { x.Chains = append(x.Chains, limit.Small(), buffer.Small()) },
		"a prefix":                   func(*envoy.Route) {},
		"a short regular expression": regex("/shop/[0-9]+"),
		"a long literal":             regex("/" + strings.Repeat("a", 900)),
		"repetition":                 regex("/[a-z]{500}"),
		"dots and stars":             regex("/" + strings.Repeat("a.*", 20)),
		"alternatives":               regex("/(" + strings.Repeat("abc|", 50) + "d)"),
		"groups":                     regex("/" + strings.Repeat("(a)", 50)),
		"conditions on headers":      func(x *envoy.Route) { x.Headers = headers(16, "v", false) },
		"header regexes":             func(x *envoy.Route) { x.Headers = headers(16, "v[0-9]+", true) },
		"many backends": func(x *envoy.Route) {
			for i := range 15 {
				x.Backends = append(x.Backends, envoy.WeightedBackend{Cluster: fmt.Sprintf("ns/c%d/80", i), Weight: 1})
			}
		},
		"a long header":           func(x *envoy.Route) { x.Request.Set = []route.Header{{Name: "x", Value: strings.Repeat("a", 4000)}} },
		"origins with a wildcard": func(x *envoy.Route) { x.CORS = wild },
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			port := freePort(t)
			host := envoy.VirtualHost{Host: "a.example"}
			var estimate int64
			for i := range routes {
				x := envoy.Route{Name: fmt.Sprintf("tenant/route-%d/0/0", i), Path: prefix(fmt.Sprintf("/p%d", i)), Backends: to("ns/b/80")}
				change(&x)
				host.Routes = append(host.Routes, x)
				estimate += x.Footprint()
				for _, chain := range x.Chains { // each route stands for an object with one path
					estimate += chain.Footprint
				}
			}
			took := r.memoryGrowth(t, table, port, host)
			if ratio := float64(estimate) / float64(took); ratio < 0.8 || ratio > 3 {
				t.Errorf("%d routes use %d bytes each, the estimate is %d (ratio %.2f)", routes, took/routes, estimate/routes, ratio)
			}
		})
	}
	t.Run("hosts with a scope each", func(t *testing.T) {
		r := newRig(t)
		port := freePort(t)
		var hosts []envoy.VirtualHost
		for i := range routes {
			hosts = append(hosts, envoy.VirtualHost{Host: fmt.Sprintf("h%d.example", i)})
		}
		took := r.memoryGrowth(t, table, port, hosts...)
		if ratio := float64(footprint.Host*routes) / float64(took); ratio < 0.8 || ratio > 3 {
			t.Errorf("a host takes %d bytes, the estimate is %d", took/routes, footprint.Host)
		}
	})
	t.Run("clusters", func(t *testing.T) {
		r := newRig(t)
		requireClusters(t, r, routes, footprint.Cluster, func(i int) []model { return cluster(fmt.Sprintf("ns/b%d/80", i), envoy.HTTP1) })
	})
}

func TestStreamFootprint(t *testing.T) {
	const table, hosts = "ns/gw/tls", 200
	r, secret := newRig(t), newAuthority(t, "authority", nil).secret(t, "ns/cert", ecKey(), "*.example")
	r.serve(t, envoy.Runtime{}, secret)
	// measure adds a listener and returns the memory that each of its hosts uses.
	measure := func(name string, secrets ...string) int64 {
		before := r.allocated(t)
		l := envoy.Listener{Name: name, Address: "127.0.0.1", Port: freePort(t)}
		for i := range hosts {
			route := fmt.Sprintf("TLSRoute/ns/%s-%d", name, i)
			r.serve(t, envoy.TCPProxy{Name: route, Telemetry: hcm.Stream{Table: table, Route: route, Port: 443, AccessLog: os.DevNull}, Terminates: len(secrets) > 0})
			l.Streams = append(l.Streams, envoy.StreamChain{Table: table, TLS: true, Host: fmt.Sprintf("h%d.example", i), Proxy: route, Secrets: secrets})
		}
		r.serve(t, l)
		r.awaitListener(t, l.Port)
		return (r.allocated(t) - before) / hosts
	}
	measure("first") // includes one-time allocations
	for estimate, took := range map[int64]int64{footprint.Stream: measure("passthrough"), footprint.Stream + footprint.Termination: measure("terminate", secret.Name)} {
		if t.Logf("a host takes %d bytes, the estimate is %d", took, estimate); estimate < took*8/10 || estimate > took*3 {
			t.Fail()
		}
	}
}

// Envoy stores a separate copy of a certificate bundle for each cluster that uses it.
func TestCertificateFootprintPerCluster(t *testing.T) {
	for name, c := range map[string]struct {
		clusters    int64
		authorities int
	}{
		"one":  {400, 1},
		"many": {40, 1400},
	} {
		t.Run(name, func(t *testing.T) {
			trust := envoy.Trust{Name: "ns/p/backend-ca", CACerts: authorities(t, c.authorities)}
			r := newRig(t)
			r.serve(t, trust)
			requireClusters(t, r, c.clusters, footprint.Cluster+footprint.TLS+footprint.CABundle(len(trust.CACerts)), func(i int) []model {
				return secured(i, envoy.UpstreamTLS{Trust: trust.Name})
			})
		})
	}
	t.Run("system CA bundle", func(t *testing.T) {
		pem := authorities(t, 390)
		file := filepath.Join(t.TempDir(), "ca.crt")
		if err := os.WriteFile(file, pem, 0o600); err != nil {
			t.Fatal(err)
		}
		if len(pem) < footprint.SystemCABundleSize*8/10 || len(pem) > footprint.SystemCABundleSize {
			t.Fatalf("the file has %d bytes", len(pem))
		}
		requireClusters(t, newRig(t), 100, footprint.Cluster+footprint.TLS+footprint.CABundle(footprint.SystemCABundleSize), func(i int) []model {
			return secured(i, envoy.UpstreamTLS{TrustFile: file})
		})
	})
	t.Run("long client certificate chain", func(t *testing.T) {
		by := newAuthority(t, "authority", nil)
		shown := by.secret(t, "ns/shown", ecKey(), "a.example")
		shown.Chain = append(shown.Chain, authorities(t, 1400)...)
		r := newRig(t)
		r.serve(t, envoy.Trust{Name: "ns/p/backend-ca", CACerts: by.CertPEM()}, shown)
		estimate := footprint.Cluster + footprint.TLS + footprint.CABundle(len(by.CertPEM())) + footprint.Chain(len(shown.Chain))
		requireClusters(t, r, 40, estimate, func(i int) []model {
			return secured(i, envoy.UpstreamTLS{Trust: "ns/p/backend-ca", Certificate: shown.Name})
		})
	})
}

func authorities(t *testing.T, n int) (pem []byte) {
	t.Helper()
	for i := range n {
		pem = append(pem, newAuthority(t, fmt.Sprintf("authority %d", i), nil).CertPEM()...)
	}
	return pem
}

func secured(i int, tls envoy.UpstreamTLS) []model {
	tls.ServerName, tls.Names = "a.example", []envoy.SubjectName{{Value: "a.example"}}
	name := fmt.Sprintf("ns/b%d/80", i)
	return []model{envoy.Endpoints{Cluster: name}, envoy.Cluster{Name: name, Pool: envoy.Pool{ConnectTimeout: time.Second}, TLS: &tls}}
}

// requireClusters creates n clusters and checks that the memory used by each is close to estimate.
func requireClusters(t *testing.T, r *rig, n, estimate int64, each func(int) []model) {
	t.Helper()
	r.serve(t, envoy.Runtime{})
	wait.Contains(t, "LIVE", func() string { return r.get("/ready") })
	before := r.allocated(t)
	for i := range n {
		r.serve(t, each(int(i))...)
	}
	wait.Contains(t, fmt.Sprintf("ns/b%d/80::", n-1), func() string { return r.get("/clusters") })
	took := (r.allocated(t) - before) / n
	if estimate < took*8/10 || estimate > took*3 {
		t.Errorf("a cluster takes %d bytes, the estimate is %d", took, estimate)
	}
}

func headers(n int, value string, regex bool) []envoy.HeaderMatch {
	var list []envoy.HeaderMatch
	for i := range n {
		list = append(list, envoy.HeaderMatch{Name: fmt.Sprintf("x-h%d", i), Value: value, Regex: regex})
	}
	return list
}

// memoryGrowth adds the hosts to a table in per-host mode and returns the increase in Envoy's memory, in
// bytes.
func (r *rig) memoryGrowth(t *testing.T, table string, port uint32, hosts ...envoy.VirtualHost) int64 {
	t.Helper()
	r.serve(t, envoy.Runtime{}, envoy.Scope{Table: table, Host: "*", PerHost: true}, envoy.Listener{
		Name: table, Address: "127.0.0.1", Port: port, Chains: []envoy.Chain{{Name: table, PerHost: true}},
	})
	r.awaitListener(t, port)
	before := r.allocated(t)
	last := envoy.VirtualHost{Host: "last.example", Routes: []envoy.Route{{Name: "ns/last/0/0"}}}
	r.serve(t, scopes(table, true, append(hosts, last))[:len(hosts)+1]...)
	wait.Until(t, "the last host", func() bool { return status(port, last.Host) == 500 }, wait.Dump(func() string { return r.get("/stats?filter=scoped_rds") }))
	return r.allocated(t) - before
}
