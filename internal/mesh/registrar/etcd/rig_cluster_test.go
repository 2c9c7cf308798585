//go:build cluster

package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"
	"k8s.io/client-go/rest"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/registrar/join"
	"aether.io/aether/internal/mesh/registrar/kube"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/resource"
	testetcd "aether.io/aether/test/cluster/etcd"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

const timeout = time.Minute

// rig is an etcd with an administrator's client.
type rig struct {
	*testetcd.Server
	t     *testing.T
	admin client
}

func newRig(t *testing.T) *rig {
	t.Parallel()
	r := &rig{t: t, Server: testetcd.Start(t, netip.MustParseAddr("127.0.0.1"))}
	var err error
	r.admin, err = dial([]string{r.Endpoint()}, r.files("root"))
	must.NoError(r.t, err)
	t.Cleanup(func() { r.admin.Close() })
	r.awaitEtcd()
	return r
}

func (r *rig) awaitEtcd() {
	r.t.Helper()
	wait.Contains(r.t, "<nil>", func() string {
		_, err := r.admin.list(r.t.Context(), rootPrefix, func(string, []byte) {})
		return fmt.Sprint(err)
	})
}

func (r *rig) files(user string) TLSFiles {
	pair := r.User(user)
	return TLSFiles{CA: r.Authority.Pair().CertFile, Cert: pair.CertFile, Key: pair.KeyFile}
}

func (r *rig) do(op clientv3.Op) clientv3.OpResponse {
	r.t.Helper()
	response, err := r.admin.Do(r.t.Context(), op)
	must.NoError(r.t, err)
	return response
}

// revokeLeases has the effect of every lease expiring.
func (r *rig) revokeLeases() {
	r.t.Helper()
	all, err := r.admin.Leases(r.t.Context())
	must.NoError(r.t, err)
	for _, lease := range all.Leases {
		r.admin.Revoke(r.t.Context(), lease.ID) // it may have expired
	}
}

// backend has the methods of registrar.Backend.
type backend interface {
	Run(context.Context, func(resource.Delta)) error
	Check() error
}

// replica is a running backend, and the records that it has published.
type replica struct {
	backend
	t       *testing.T
	api     *api
	link    *link
	metrics *prometheus.Registry
	stop    func()

	mu      sync.Mutex // guards the fields below
	records map[string]*resource.Resource
	history []string // the endpoints after each delta
}

func localConfig(t *testing.T, cluster string, a *api) kube.Config {
	return kube.Config{
		Client: &rest.Config{Host: a.url, QPS: -1}, SyncInterval: 3 * time.Second, Registerer: prometheus.NewRegistry(),
		Log:  slog.New(slog.NewTextHandler(t.Output(), nil)).With("local", cluster),
		Join: join.Config{TrustDomain: "td", ClusterName: cluster, MeshDomain: "aether.internal"},
	}
}

// start runs a replica of a cluster, which reaches etcd through its own link.
func (r *rig) start(cluster string, a *api, edits ...func(*Config)) *replica {
	r.t.Helper()
	l := newLink(r.t, r.Address.String())
	c := Config{Local: localConfig(r.t, cluster, a), Endpoints: []string{"https://" + l.Addr().String()}, TLS: r.files(cluster), Namespace: "system", PodName: "registrar"}
	for _, edit := range edits {
		edit(&c)
	}
	b, err := New(c)
	must.NoError(r.t, err)
	p := runBackend(r.t, b, a)
	p.link, p.metrics = l, c.Local.Registerer.(*prometheus.Registry)
	return p
}

// pair starts the clusters east and west with one pod each, and waits until they have each other's.
func (r *rig) pair(edits ...func(*Config)) (east, west *replica) {
	r.t.Helper()
	east, west = r.start("east", newAPI(r.t), edits...), r.start("west", newAPI(r.t), edits...)
	east.api.setEndpoints("10.1.0.1")
	west.api.setEndpoints("10.2.0.1")
	east.await("[10.1.0.1 west/10.2.0.1]")
	west.await("[10.2.0.1 east/10.1.0.1]")
	return east, west
}

func runBackend(t *testing.T, b backend, a *api) *replica {
	p := &replica{backend: b, t: t, api: a, records: map[string]*resource.Resource{}}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := b.Run(ctx, p.apply); !errors.Is(err, context.Canceled) {
			t.Errorf("Run returned %v", err)
		}
	})
	p.stop = func() { cancel(); running.Wait() }
	t.Cleanup(p.stop)
	return p
}

func (p *replica) apply(d resource.Delta) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, name := range d.Removed {
		delete(p.records, name.Name)
	}
	for _, r := range d.Changed {
		p.records[r.Name.Name] = r
	}
	var s meshv1.Service
	var list []string
	if r := p.records["shop/cart"]; r != nil && proto.Unmarshal(r.Payload, &s) == nil {
		for _, e := range s.GetPorts()[0].GetEndpoints() {
			list = append(list, e.GetIp())
		}
		for _, e := range s.GetPorts()[0].GetRemoteEndpoints() {
			list = append(list, e.GetCluster()+"/"+e.GetIp())
		}
	}
	p.history = append(p.history, fmt.Sprint(list))
}

func (p *replica) past() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.history)
}

func (p *replica) names() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return fmt.Sprint(slices.Sorted(maps.Keys(p.records)))
}

// await waits until the endpoints of shop/cart are, for example, "[10.1.0.1 west/10.2.0.1]".
func (p *replica) await(endpoints string) {
	p.t.Helper()
	wait.Contains(p.t, endpoints, func() string {
		past := p.past()
		return strings.Join(past[max(0, len(past)-1):], "")
	})
}

// keeps fails the test if the replica ever publishes shop/cart without a text, from its current record on.
func (p *replica) keeps(text string) {
	from := max(0, len(p.past())-1)
	p.t.Cleanup(func() {
		if later := p.past()[from:]; slices.ContainsFunc(later, func(s string) bool { return !strings.Contains(s, text) }) {
			p.t.Errorf("the endpoints lost %q: %v", text, later)
		}
	})
}

func (p *replica) status() fleet.Registry { return p.backend.(*Backend).Status() }

func (p *replica) awaitStatus(text string) {
	p.t.Helper()
	wait.Contains(p.t, text, func() string { return fmt.Sprintf("%+v", p.status()) })
}

// awaitMetric waits for a line such as "aether_registrar_cluster_stale west 1".
func (p *replica) awaitMetric(line string) {
	p.t.Helper()
	wait.Contains(p.t, line, func() (text string) {
		families, err := p.metrics.Gather()
		for _, f := range families {
			for _, m := range f.GetMetric() {
				for _, label := range m.GetLabel() {
					text += fmt.Sprintln(f.GetName(), label.GetValue(), m.GetGauge().GetValue())
				}
			}
		}
		return fmt.Sprint(text, err)
	})
}

// link forwards TCP connections on loopback, unless it is cut.
type link struct {
	net.Listener

	mu    sync.Mutex // guards the fields below
	cut   bool
	conns []net.Conn
}

func newLink(t *testing.T, target string) *link {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &link{Listener: listener}
	t.Cleanup(func() { l.Close(); l.setCut(true) })
	go func() { // ends when the listener closes
		for in, err := l.Accept(); err == nil; in, err = l.Accept() {
			l.forward(in, target)
		}
	}()
	return l
}

func (l *link) forward(in net.Conn, target string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.cut {
		if out, err := net.Dial("tcp", target); err == nil {
			l.conns = append(l.conns, in, out)
			go func() { io.Copy(in, out); in.Close() }()
			go func() { io.Copy(out, in); out.Close() }()
			return
		}
	}
	in.Close()
}

func (l *link) setCut(cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut = cut; cut {
		for _, conn := range l.conns {
			conn.Close()
		}
		l.conns = nil
	}
}
