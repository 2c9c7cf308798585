package registrar_test

import (
	"crypto/x509"
	"encoding/hex"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/discovery"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/snapshot"
	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/wait"
)

// push sends the Trust scope and waits for the ACK.
func push(t *testing.T, st *controller.Stream, nonce uint64, denied []string, roots ...*x509.Certificate) {
	t.Helper()
	list, err := resource.New(deny.ResourceName, &discoveryv1.DenialList{SpiffeIds: denied})
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := resource.New("trust-bundle", &discoveryv1.TrustBundle{RootsDer: svid.NewBundle(roots...).DER()})
	if err != nil {
		t.Fatal(err)
	}
	all := []*resource.Resource{list, bundle}
	st.Snapshot(snapshot.Snapshot{Nonce: nonce, Update: resource.Update{Version: snapshot.NewStore(all).Version(), Full: true, Changed: all}})
	if a := st.Answer(t); len(a.Refused) > 0 {
		t.Fatalf("the registrar rejected %v", a.Refused)
	}
}

func TestRegistrarTakesPartInARotation(t *testing.T) {
	old, next, backend := controller.New(t), controller.New(t), make(script)
	r := startWithoutDenials(t, old, loopback(t), backend)
	backend <- peers(t)
	controller.WriteBundle(t, next.BundlePath(), old.CA.Root, next.CA.Root)
	oldAgent, nextAgent := newIdentity(t, old, agentID, "client"), newIdentity(t, next, agentID, "client")
	oldAgent.SetPushedRoots(svid.NewBundle(old.CA.Root, next.CA.Root))
	expect := func(when string, wantOld, wantNext codes.Code) {
		t.Helper()
		_, oldErr := subscribe(t, r, oldAgent, scope.Registry())()
		_, nextErr := subscribe(t, r, nextAgent, scope.Registry())()
		if status.Code(oldErr) != wantOld || status.Code(nextErr) != wantNext {
			t.Errorf("%s: agents of the old and new CA got %v and %v, want %s and %s", when, oldErr, nextErr, wantOld, wantNext)
		}
	}
	st := r.trust
	if st.Subscribe.GetScope().GetTrust() == nil || st.Subscribe.GetNodeId() != "registrar" {
		t.Fatalf("subscribed with %v", st.Subscribe)
	}
	push(t, st, 1, nil, old.CA.Root)
	controller.WriteBundle(t, old.BundlePath(), old.CA.Root, next.CA.Root) // never refreshed again
	expect("with the new root only in the file", codes.OK, codes.Unavailable)
	push(t, st, 2, nil, old.CA.Root, next.CA.Root)
	expect("after prepare", codes.OK, codes.OK)
	open := subscribe(t, r, oldAgent, scope.Registry())
	if _, err := open(); err != nil {
		t.Fatal(err)
	}

	old.Trust(old.CA, next.CA)
	old.Answer(next.AnswerForPod(registrarID, "registrar", time.Hour))
	st.Renew()
	st = old.Next(t)
	push(t, st, 1, nil, next.CA.Root)
	if _, err := open(); status.Code(err) != codes.Unavailable {
		t.Errorf("the open stream of the old CA's agent got %v, want a closed connection", err)
	}
	expect("after retire", codes.Unavailable, codes.OK)
	controller.WriteBundle(t, old.BundlePath(), next.CA.Root)
	id, roots := hex.EncodeToString(next.CA.Root.SubjectKeyId), svid.NewBundle(next.CA.Root).Fingerprints()
	st.Status(t, "only the new CA", func(m *discoveryv1.NodeStatus) bool {
		return m.GetIssuerKeyId() == id && slices.Equal(m.GetWorkloadIssuerKeyIds(), []string{id}) &&
			slices.Equal(m.GetPushedRoots(), roots) && slices.Equal(m.GetMountedRoots(), roots)
	})
}

func TestDeniedAgentLosesItsStream(t *testing.T) {
	ca, backend := controller.New(t), make(script)
	r := startReplica(t, ca, loopback(t), backend)
	backend <- peers(t)
	agent, st := newIdentity(t, ca, agentID, "client"), r.trust
	recv := subscribe(t, r, agent, scope.Registry())
	if _, err := recv(); err != nil {
		t.Fatal(err)
	}
	push(t, st, 2, []string{agentID}, ca.CA.Root)
	if _, err := recv(); !discovery.IsDenied(err) {
		t.Errorf("the open stream got %v, want a denial", err)
	}
	st.End(status.Error(codes.Unavailable, "restarting"))
	st = ca.Next(t)
	if _, err := subscribe(t, r, agent, scope.Registry())(); !discovery.IsDenied(err) {
		t.Errorf("without the controller, a new stream got %v, want a denial", err)
	}
	push(t, st, 1, nil, ca.CA.Root)
	if _, err := subscribe(t, r, agent, scope.Registry())(); err != nil {
		t.Errorf("after the denial was lifted: %v", err)
	}
}

func TestRegistrarWaitsForTheFirstDenialList(t *testing.T) {
	ca, backend := controller.New(t), make(script)
	r := startWithoutDenials(t, ca, loopback(t), backend)
	backend <- peers(t, "10.0.0.1")
	wait.Contains(t, `{"name":"backend","state":"ok"}`, r.readiness)
	early := new(agent).start(t, ca, r.GRPCAddress, "agent-1")

	r.trust.End(status.Error(codes.Unavailable, "restarting")) // as during a rolling upgrade
	st := ca.Next(t)
	if got := r.readiness(); !strings.HasPrefix(got, "503") || !strings.Contains(got, "waiting for the denial list") {
		t.Errorf("readiness without a denial list: %s", got)
	}
	push(t, st, 1, []string{agentID}, ca.CA.Root)
	wait.Contains(t, "200 OK", r.readiness)
	if _, err := subscribe(t, r, newIdentity(t, ca, agentID, "client"), scope.Registry())(); !discovery.IsDenied(err) {
		t.Errorf("a new stream got %v, want a denial", err)
	}
	if got := early.names(); got != "[]" {
		t.Errorf("a denied agent that connected before the first list received %s", got)
	}
}

func TestRegistrarStopsWithoutADenialList(t *testing.T) {
	address, ca := loopback(t), controller.New(t)
	startWithoutDenials(t, ca, address, make(script)).stop()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", address)
	if err != nil {
		t.Fatalf("the stopped registrar still holds its port: %v", err)
	}
	_ = listener.Close()
}
