package roster_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/goleak"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/controller/ha"
	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/controller/roster"
	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/discovery/server"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	controllerID = "spiffe://test.example/ns/system/sa/aether-controller"
	proxyID      = "spiffe://test.example/ns/system/sa/coxswain-shared-proxy"
)

// replica is a roster with a real stream listener and snapshot cache. It fakes the CA and the pipeline.
type replica struct {
	*roster.Roster
	t       *testing.T
	peer    ha.Peer
	cache   *cache.Cache
	metrics *prometheus.Registry
	stop    func()
	dials   atomic.Int32 // handshakes as a client
	losses  atomic.Int32 // times that a connected replica was reported as lost

	mu       sync.Mutex // guards the fields below
	signer   *keypair.Pair
	roots    svid.Bundle
	id       string
	lifetime time.Duration
	changed  chan struct{}
	own      quarantine.Findings
	adopted  quarantine.Findings
}

func (r *replica) Roots() svid.Bundle {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.roots
}

func (r *replica) Trust() fleet.Trust {
	return fleet.Trust{Roots: r.Roots().Fingerprints(), SignerKeyID: "signer", ServerKeyID: "server"}
}

func (r *replica) Changed() <-chan struct{} {
	_, changed := r.Findings()
	return changed
}

func (r *replica) Findings() (f quarantine.Findings, changed <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.own, r.changed
}

func (r *replica) Adopt(_ string, f quarantine.Findings) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.adopted = f
}

func (r *replica) Reports() (next func() fleet.Report, changed <-chan struct{}, stop func()) {
	return r.cache.Reports()
}

func (r *replica) Merge(name string, report fleet.Report) {
	if report.Full && report.Clients == nil {
		r.losses.Add(1)
	}
	r.cache.Merge(name, report)
}

// change edits the replica's CA or findings.
func (r *replica) change(edit func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	edit()
	close(r.changed)
	r.changed = make(chan struct{})
}

func (r *replica) certificate() *tls.Certificate {
	r.mu.Lock()
	defer r.mu.Unlock()
	return keypair.New(r.t, &x509.Certificate{
		NotBefore: time.Now().Add(-time.Minute), NotAfter: time.Now().Add(r.lifetime), URIs: []*url.URL{must.OrPanic(url.Parse(r.id))},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, r.signer).TLS()
}

func (r *replica) serverTLS() *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{"h2"}, SessionTicketsDisabled: true,
		ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: r.Roots().Pool(), Certificates: []tls.Certificate{*r.certificate()},
	}
}

// start runs a replica until the test ends. An old replica does not serve the Roster RPC.
func start(t *testing.T, name string, ca *keypair.Pair, old bool) *replica {
	t.Helper()
	r := &replica{
		t: t, cache: cache.New(cache.Config{Replica: name}), metrics: prometheus.NewRegistry(),
		signer: ca, roots: svid.NewBundle(ca.Cert), id: controllerID, lifetime: time.Hour, changed: make(chan struct{}),
	}
	r.cache.SetSynced()
	domain := must.OrPanic(svid.ParseTrustDomain("test.example"))
	r.Roster = must.OrPanic(roster.New(roster.Config{
		Name: name, ID: must.OrPanic(svid.ControllerID(domain, "system")), CA: r, Clients: r, Quarantine: r, OnChange: func() {}, Registerer: r.metrics,
		Certificate: func() (*tls.Certificate, error) { r.dials.Add(1); return r.certificate(), nil },
	}))
	config := server.Config{
		TrustDomain: domain, Authorizer: server.Rule{},
		Subscribe: func(context.Context, scope.Scope, fleet.Peer, snapshot.ClientState, func()) (server.Subscription, error) {
			return nil, errors.New("the test subscribes to the cache")
		},
	}
	if !old {
		config.Roster = r.Roster
	}
	l := must.OrPanic(new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0"))
	r.peer = ha.Peer{Endpoint: ha.Endpoint{Name: name, Address: l.Addr().String()}, Ready: true, Serving: true}
	serving := r.serverTLS()
	serving.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return r.serverTLS(), nil }
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = must.OrPanic(server.New(config)).Serve(ctx, l, serving) })
	running.Go(func() { _ = r.Run(ctx) })
	r.stop = func() { cancel(); running.Wait() }
	t.Cleanup(r.stop)
	return r
}

func (r *replica) until(what string, ok func() bool) {
	r.t.Helper()
	wait.For(r.t, what, func() error { return wait.Expect(ok(), "replicas %+v, clients %+v", r.Replicas(), r.cache.Clients()) })
}

// other returns the state of the one other replica, which sorts last.
func (r *replica) other() fleet.Replica { return r.Replicas()[1] }

// pair returns a replica that receives the reports of another.
func pair(t *testing.T) (a, b *replica) {
	t.Helper()
	ca := keypair.Authority(t, "first", nil)
	a, b = start(t, "a", ca, false), start(t, "b", ca, false)
	a.SetPeers([]ha.Peer{b.peer})
	a.until("b reports", func() bool { return a.other().Connected })
	return a, b
}

func TestStateReachesTheOtherReplica(t *testing.T) {
	a, b := pair(t)
	bad, slow := must.OrPanic(resource.New("bad", &discoveryv1.Renew{})), must.OrPanic(resource.New("slow", &discoveryv1.Renew{}))
	for _, r := range []*replica{a, b} {
		r.cache.Publish(map[scope.Scope]resource.Delta{scope.SharedPool(): {Changed: []*resource.Resource{bad, slow}}}, resource.Watermark{})
	}
	peer := fleet.Peer{ID: "p", PodUID: "u", Node: "n", Identity: proxyID, Addr: "addr", Serial: "01", NotAfter: time.Now(), EnvoyVersion: "e", BuildVersion: "v"}
	sub := must.OrPanic(b.cache.Subscribe(t.Context(), scope.SharedPool(), peer, snapshot.ClientState{}, nil))
	snap, _, _ := sub.Next()
	outcome := resource.Outcome{Pending: []resource.Name{slow.Name}, Refused: []resource.Rejection{{Name: bad.Name, Detail: "no"}}}
	if err := sub.Answer(snapshot.Response{Nonce: snap.Nonce, Version: snap.Version, Outcome: outcome}); err != nil {
		t.Fatal(err)
	}
	sub.Report([]uint32{80}, fleet.Status{IssuerKeyID: "k", WorkloadIssuers: []string{"w"}, PushedRoots: []string{"r"}, Checks: []fleet.Check{{Name: "c"}}})
	want := b.cache.Proxies()
	want[0].Remote = true
	a.until("a has the proxy", func() bool { return cmp.Equal(want, a.cache.Proxies(), cmp.AllowUnexported(scope.Scope{})) })

	findings := quarantine.Findings{
		Entries:  map[object.Key]quarantine.Entry{{Kind: object.HTTPRoute, Namespace: "shop", Name: "web"}: {Resource: bad.Name, Detail: "no"}},
		Rejected: map[resource.Name]resource.Hash{bad.Name: bad.Hash},
	}
	b.change(func() { b.own = findings })
	a.until("a has the findings", func() bool {
		a.mu.Lock()
		defer a.mu.Unlock()
		return cmp.Equal(findings, a.adopted)
	})
	if diff := cmp.Diff(b.Trust(), a.other().Trust); diff != "" || a.Partial() {
		t.Errorf("partial: %t; trust (-want +got):\n%s", a.Partial(), diff)
	}

	b.stop()
	a.until("b is lost", func() bool { return a.Partial() && !a.cache.Proxies()[0].Connected })
	states := map[string]float64{}
	for _, m := range must.OrPanic(a.metrics.Gather())[0].GetMetric() {
		states[m.GetLabel()[0].GetValue()] = m.GetGauge().GetValue()
	}
	if diff := cmp.Diff(map[string]float64{"connected": 1, "unreachable": 1}, states); diff != "" {
		t.Errorf("coxswain_discovery_replicas (-want +got):\n%s", diff)
	}
	a.SetPeers([]ha.Peer{{Endpoint: b.peer.Endpoint, Terminating: true}})
	if got := a.Replicas(); len(got) != 1 || a.Partial() {
		t.Errorf("a terminated replica still counts: %+v", got)
	}
}

func TestReportsContinueThroughRotationAndRenewal(t *testing.T) {
	a, b := pair(t)
	next := keypair.Authority(t, "second", nil)
	step := func(edit func(r *replica)) {
		for _, r := range []*replica{a, b} {
			r.change(func() { edit(r) })
		}
		a.until("b reports its roots", func() bool { return slices.Equal(a.other().Trust.Roots, b.Trust().Roots) })
	}
	step(func(r *replica) { r.roots = r.roots.With(next.Cert) })
	step(func(r *replica) { r.signer, r.lifetime = next, 2*time.Second })
	if n := a.dials.Load(); n != 1 {
		t.Errorf("%d handshakes before a root was retired, want 1", n)
	}
	step(func(r *replica) { r.roots = svid.NewBundle(next.Cert) })
	renewed := a.dials.Load()
	if renewed < 2 {
		t.Error("the connection outlived the root that verified it")
	}
	a.until("the stream is replaced when its certificate expires", func() bool { return a.dials.Load() > renewed })
	step(func(r *replica) { r.roots = r.roots.With(keypair.Authority(t, "third", nil).Cert) })
	if n := a.losses.Load(); n > 0 {
		t.Errorf("b was reported as lost %d times", n)
	}
}

func TestOnlyControllersTakePart(t *testing.T) {
	for name, c := range map[string]struct {
		old   bool
		setup func(a, b *replica)
		want  string
	}{
		"the caller is a proxy":       {false, func(a, _ *replica) { a.id = proxyID }, "PermissionDenied"},
		"the server is a proxy":       {false, func(_, b *replica) { b.id = proxyID }, "not a controller"},
		"the server has another CA":   {false, func(_, b *replica) { b.signer = keypair.Authority(b.t, "other", nil) }, "unknown authority"},
		"another pod has the address": {false, func(_, b *replica) { b.peer.Name = "c" }, "belongs to replica b"},
		"the server is older":         {true, func(_, _ *replica) {}, "older version"},
	} {
		t.Run(name, func(t *testing.T) {
			ca := keypair.Authority(t, "first", nil)
			a, b := start(t, "a", ca, false), start(t, "b", ca, c.old)
			a.change(func() { b.change(func() { c.setup(a, b) }) })
			a.SetPeers([]ha.Peer{b.peer})
			a.until("the attempt fails", func() bool { return a.other().Error != "" })
			if got := a.other(); got.Connected || !a.Partial() || !strings.Contains(got.Error, c.want) {
				t.Errorf("got %+v, want an error with %q", got, c.want)
			}
		})
	}
}
