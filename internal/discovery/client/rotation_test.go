package client_test

import (
	"crypto/x509"
	"slices"
	"testing"
	"time"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/test/framework/controller"
)

func trustBundle(t *testing.T, roots ...*x509.Certificate) *resource.Resource {
	t.Helper()
	return protoResource(t, "trust", &discoveryv1.TrustBundle{RootsDer: svid.NewBundle(roots...).DER()})
}

func TestReportsOnlyWhatEnvoyHasAccepted(t *testing.T) {
	c, next, e := controller.New(t), controller.NewCA(t), newEnvoy()
	old, both := svid.NewBundle(c.CA.Root).Fingerprints(), svid.NewBundle(c.CA.Root, next.Root).Fingerprints()
	e.now.Mesh = resource.MeshTrust{Roots: old, Issuers: []string{"01"}}
	r := start(t, c, e)
	st := r.establish(t, trustBundle(t, c.CA.Root, next.Root))
	controller.WriteBundle(t, c.BundlePath(), c.CA.Root, next.Root)
	m := st.Status(t, "the refreshed file", func(m *discoveryv1.NodeStatus) bool { return slices.Equal(m.GetMountedRoots(), both) })
	if !slices.Equal(m.GetPushedRoots(), old) || !slices.Equal(m.GetWorkloadIssuerKeyIds(), []string{"01"}) {
		t.Errorf("before Envoy has the new root, the status is %v", m)
	}
	e.update(func(e *envoy) { e.now.Mesh = resource.MeshTrust{Roots: both, Issuers: []string{"02"}} })
	st.Status(t, "Envoy's new certificates", func(m *discoveryv1.NodeStatus) bool {
		return slices.Equal(m.GetPushedRoots(), both) && slices.Equal(m.GetWorkloadIssuerKeyIds(), []string{"02"})
	})
}

func TestSVIDOfARetiredRootIsRenewedUnasked(t *testing.T) {
	c, next := controller.New(t), controller.NewCA(t)
	r := start(t, c, newEnvoy())
	st := r.establish(t, trustBundle(t, c.CA.Root))
	c.Trust(next)
	c.Present(next.Server(t, controller.ServerID))
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		return c.Issue(next, req, controller.ProxyID, time.Hour), nil
	})
	retired := trustBundle(t, next.Root)
	st.Snapshot(deltaSnapshot(2, version(retired), retired))
	if again := r.Next(t); again.Serial == st.Serial {
		t.Error("the client reconnected with its old SVID")
	}
}

func TestOfflineClientRejoinsFromItsMountedBundle(t *testing.T) {
	c, next := controller.New(t), controller.NewCA(t)
	r := start(t, c, newEnvoy())
	st := r.establish(t, trustBundle(t, c.CA.Root))
	c.Trust(next)
	c.Present(next.Server(t, controller.ServerID))
	c.Answer(func(req *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		return c.Issue(next, req, controller.ProxyID, time.Hour), nil
	})
	st.End(unavailable())
	controller.WriteBundle(t, c.BundlePath(), next.Root)
	r.Next(t)
	if got := r.identity.PeerRoots(); !got.Equal(svid.NewBundle(next.Root)) {
		t.Errorf("peers are verified by %v, want only the root of the bootstrap response", got.Fingerprints())
	}
}
