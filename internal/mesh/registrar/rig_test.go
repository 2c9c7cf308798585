package registrar_test

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"go.uber.org/goleak"

	"aether.io/aether/internal/discovery/client"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/mesh/registrar"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/internal/process/telemetry"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const (
	timeout     = time.Minute
	accounts    = "spiffe://" + controller.TrustDomain + "/ns/aether-system/sa/"
	registrarID = accounts + "aether-registrar"
	agentID     = accounts + "aether-agent"
)

// background runs a component until the test ends or stop is called.
func background(t *testing.T, run func(context.Context) error) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); err != nil {
			t.Error(err)
		}
	})
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// replica is a running registrar.
type replica struct {
	registrar.Config
	t     *testing.T
	stop  func()
	trust *controller.Stream // the first Trust stream
}

func loopback(t *testing.T) string {
	t.Helper()
	return fmt.Sprint("127.0.0.1:", freeport.One(t))
}

// startReplica starts a registrar that serves agents on address, and sends it an empty denial list.
func startReplica(t *testing.T, ca *controller.Controller, address string, backend registrar.Backend) *replica {
	t.Helper()
	r := startWithoutDenials(t, ca, address, backend)
	push(t, r.trust, 1, nil, ca.CA.Root)
	return r
}

// startWithoutDenials starts a registrar, and waits until it has its SVID and has subscribed to Trust.
func startWithoutDenials(t *testing.T, ca *controller.Controller, address string, backend registrar.Backend) *replica {
	t.Helper()
	exports, err := telemetry.New(telemetry.Config{Service: "aether-registrar"})
	if err != nil {
		t.Fatal(err)
	}
	r := &replica{t: t, Config: registrar.Config{
		PodName: "registrar", DiscoveryEndpoint: ca.Streams.Endpoint(),
		Backend: backend, BootstrapEndpoint: ca.Bootstrap.Endpoint(), TokenPath: ca.TokenPath(), BundlePath: ca.BundlePath(),
		TrustDomain: spiffeid.RequireTrustDomainFromString(controller.TrustDomain), ServerID: spiffeid.RequireFromString(controller.ServerID),
		GRPCAddress: address, InspectPort: uint16(freeport.One(t)), MetricsAddress: loopback(t), HealthAddress: loopback(t),
		Log: slog.New(slog.NewTextHandler(t.Output(), nil)), Metrics: prometheus.NewRegistry(), Telemetry: exports,
	}}
	ca.Answer(ca.AnswerForPod(registrarID, "registrar", time.Hour))
	r.stop = background(t, func(ctx context.Context) error { return registrar.Run(ctx, r.Config) })
	wait.Contains(t, `{"name":"identity","state":"ok"}`, r.readiness)
	r.trust = ca.Next(t)
	return r
}

func (r *replica) readiness() string { return r.get(r.HealthAddress, "/readyz") }

func (r *replica) metrics() string { return r.get(r.MetricsAddress, "/metrics") }

func (r *replica) inspect(path string) string {
	return r.get(fmt.Sprint("127.0.0.1:", r.InspectPort), path)
}

// get returns the status and body of a page, or the error.
func (r *replica) get(address, path string) string {
	q, err := http.NewRequestWithContext(r.t.Context(), http.MethodGet, "http://"+address+path, http.NoBody)
	if err != nil {
		return err.Error()
	}
	q.Close = true
	resp, err := http.DefaultClient.Do(q)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return resp.Status + " " + string(body)
}

// newIdentity obtains an SVID. It names no pod if pod is empty.
func newIdentity(t *testing.T, ca *controller.Controller, id, pod string) *identity.Source {
	t.Helper()
	source, err := identity.New(identity.Config{
		Endpoint: ca.Bootstrap.Endpoint(), TokenPath: ca.TokenPath(), BundlePath: ca.BundlePath(),
		TrustDomain: spiffeid.RequireTrustDomainFromString(controller.TrustDomain), ServerID: spiffeid.RequireFromString(controller.ServerID),
	})
	if err != nil {
		t.Fatal(err)
	}
	ca.Answer(ca.AnswerForPod(id, pod, time.Hour))
	background(t, source.Run)
	wait.Contains(t, "true", func() string { return fmt.Sprint(source.Current() != nil, source.Failure()) })
	return source
}

// agent is a real discovery client that stores what it receives.
type agent struct {
	mu      sync.Mutex // guards the fields below
	store   snapshot.Store
	mark    resource.Watermark
	updates int
}

func (a *agent) start(t *testing.T, ca *controller.Controller, address, pod string) *agent {
	t.Helper()
	stream, err := client.New(client.Config{
		Endpoint: "https://" + address, ServerID: spiffeid.RequireFromString(registrarID), IgnoreTrust: true,
		Identity: newIdentity(t, ca, agentID, pod), Applier: a, Scope: scope.Registry(), NodeID: pod,
	})
	if err != nil {
		t.Fatal(err)
	}
	background(t, stream.Run)
	return a
}

func (a *agent) Apply(_ context.Context, u resource.Update) (resource.Outcome, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.updates++
	_, err := a.store.Apply(u)
	return resource.Outcome{}, err
}

func (a *agent) Held() resource.Received {
	a.mu.Lock()
	defer a.mu.Unlock()
	all := slices.SortedFunc(a.store.All(), func(a, b *resource.Resource) int { return a.Compare(b.Name) })
	return resource.Received{Version: a.store.Version(), Resources: all, Mark: a.mark}
}

func (a *agent) Observe() <-chan struct{} { return nil }

func (a *agent) Observed() resource.Observed { return resource.Observed{} }

// names lists the agent's records, such as "[Peer 10.0.0.1 Service shop/cart]".
func (a *agent) names() string { return fmt.Sprint(resource.NamesOf(a.Held().Resources...)) }
