package registrar_test

import (
	"context"
	"strings"
	"testing"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/wait"
)

// script is a backend that publishes the deltas sent to it.
type script chan resource.Delta

func (s script) Check() error { return nil }

func (s script) Run(ctx context.Context, publish func(resource.Delta)) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case d := <-s:
			publish(d)
		}
	}
}

func peers(t *testing.T, ips ...string) resource.Delta {
	t.Helper()
	var d resource.Delta
	for _, ip := range ips {
		r, err := resource.New(ip, &meshv1.Peer{Ip: ip})
		if err != nil {
			t.Fatal(err)
		}
		d.Changed = append(d.Changed, r)
	}
	return d
}

// subscribe opens a stream as the pod "client". A refusal is the error of the first Recv.
func subscribe(t *testing.T, r *replica, as *identity.Source, s scope.Scope) (recv func() (*discoveryv1.ServerMessage, error)) {
	t.Helper()
	endpoint, err := dial.ParseEndpoint("https://" + r.GRPCAddress)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := dial.New(endpoint, as.ClientTLSFor(as.Current(), spiffeid.RequireFromString(registrarID)), nil)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(func() { cancel(); _ = conn.Close() })
	stream, err := discoveryv1.NewDiscoveryClient(conn).Stream(ctx)
	if err != nil {
		return func() (*discoveryv1.ServerMessage, error) { return nil, err }
	}
	_ = stream.Send(&discoveryv1.ClientMessage{Message: &discoveryv1.ClientMessage_Subscribe{Subscribe: &discoveryv1.Subscribe{
		NodeId: "client", WireVersion: discovery.WireVersion, Scope: discovery.ScopeToProto(s),
	}}})
	return stream.Recv
}

func TestAgentReceivesRecordsAfterTheFirstSync(t *testing.T) {
	ca, backend := controller.New(t), make(script)
	r := startReplica(t, ca, loopback(t), backend)
	a := new(agent).start(t, ca, r.GRPCAddress, "agent-1")
	wait.Contains(t, `coxswain_discovery_streams_total{result="Unavailable"}`, r.metrics)
	if got := r.readiness(); !strings.HasPrefix(got, "503") {
		t.Errorf("before the first sync, readiness is %s", got)
	}

	ca.Bootstrap.Down() // the controller is not needed until an SVID expires
	backend <- peers(t, "10.0.0.1")
	wait.Contains(t, "[Peer 10.0.0.1]", a.names)
	backend <- resource.Delta{Changed: peers(t, "10.0.0.2").Changed, Removed: resource.NamesOf(peers(t, "10.0.0.1").Changed...)}
	wait.Contains(t, "[Peer 10.0.0.2]", a.names)
	a.mu.Lock()
	if a.updates != 2 {
		t.Errorf("the agent received %d snapshots, want one per delta and none before the first", a.updates)
	}
	a.mu.Unlock()
	wait.Contains(t, "200 OK", r.readiness)
	wait.Contains(t, "200 OK", func() string { return r.get(r.HealthAddress, "/healthz") })
	wait.Contains(t, "aether_registrar_records 1", r.metrics)
	wait.Contains(t, `"name":"10.0.0.2"`, func() string { return r.inspect("/v1/resources") })
	wait.Contains(t, `"agent-1"`, func() string { return r.inspect("/v1/proxies") })
}

func TestAgentAcceptsAReplicaWithOlderRecords(t *testing.T) {
	ca, backend := controller.New(t), make(script)
	first := startReplica(t, ca, loopback(t), backend)
	backend <- peers(t, "10.0.0.1", "10.0.0.2")
	a := (&agent{mark: resource.Watermark{Epoch: 7}}).start(t, ca, first.GRPCAddress, "agent-1")
	wait.Contains(t, "[Peer 10.0.0.1 Peer 10.0.0.2]", a.names)
	first.stop()
	startReplica(t, ca, first.GRPCAddress, backend)
	backend <- peers(t, "10.0.0.1")
	wait.Contains(t, "[Peer 10.0.0.1]", a.names)
}

func TestOnlyAgentsMaySubscribe(t *testing.T) {
	ca, backend := controller.New(t), make(script)
	r := startReplica(t, ca, loopback(t), backend)
	backend <- peers(t, "10.0.0.1")
	other := controller.New(t)
	controller.WriteBundle(t, other.BundlePath(), other.CA.Root, ca.CA.Root) // so that it is the registrar that refuses
	for name, tt := range map[string]struct {
		issuer  *controller.Controller
		id, pod string
		scope   scope.Scope
		want    codes.Code
	}{
		"agent":                        {ca, agentID, "client", scope.Registry(), codes.OK},
		"agent, for another scope":     {ca, agentID, "client", scope.SharedPool(), codes.PermissionDenied},
		"agent of another release":     {ca, strings.Replace(agentID, "aether-system", "shop", 1), "client", scope.Registry(), codes.PermissionDenied},
		"agent of another CA":          {other, agentID, "client", scope.Registry(), codes.Unavailable},
		"gateway proxy":                {ca, controller.ProxyID, "client", scope.Registry(), codes.PermissionDenied},
		"workload with the agent's ID": {ca, agentID, "", scope.Registry(), codes.PermissionDenied},
	} {
		t.Run(name, func(t *testing.T) {
			m, err := subscribe(t, r, newIdentity(t, tt.issuer, tt.id, tt.pod), tt.scope)()
			if status.Code(err) != tt.want || err == nil && len(m.GetSnapshot().GetResources()) != 1 {
				t.Errorf("got %v, %v, want %s", m, err, tt.want)
			}
		})
	}
}

func TestShutdownSendsGoodbye(t *testing.T) {
	ca, backend := controller.New(t), make(script)
	r := startReplica(t, ca, loopback(t), backend)
	backend <- peers(t)
	recv := subscribe(t, r, newIdentity(t, ca, agentID, "client"), scope.Registry())
	if m, err := recv(); m.GetSnapshot() == nil {
		t.Fatalf("got %v, %v, want a snapshot", m, err)
	}
	r.stop()
	if m, err := recv(); m.GetGoodbye() == nil {
		t.Errorf("got %v, %v, want Goodbye", m, err)
	}
}
