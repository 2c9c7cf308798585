//go:build component

package agent_test

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spiffe/go-spiffe/v2/spiffeid"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/agent"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/spireagent"
)

// spireRig is a node with SPIRE. Its namespace is permissive, so that only a missing SVID closes a pod.
type spireRig struct {
	*rig
	spire     *spireagent.Agent
	successor *node
}

func TestAgentWithSPIRE(t *testing.T) {
	c := newCluster(t)
	spire, first, u := spireagent.New(t), newNode(t, c), &upgrade{rig: &rig{cluster: c}}
	first.config.SPIRETrustDomain, first.config.SPIREAdminSocket = spiffeid.RequireTrustDomainFromString(spireagent.TrustDomain), spire.Address
	u.createAgents(first)
	c.serve()
	r := spireRig{u.rig, spire, u.agents[1]}
	r.client, r.web = r.newPod(), r.newPod()
	r.serveClusterIP()
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"a new pod waits for its entry", r.entries},
		{"the CA of SPIRE rotates without losing a request", r.bundleRotation},
		{"the agent restarts while SPIRE is down", r.outage},
		{"a deleted entry closes the pod until it returns", r.deletedEntry},
		{"a successor waits for SPIRE, and both agents follow AccessPolicies", r.handover},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func (r spireRig) schedule(name string) {
	r.cluster.schedule(name, func(w *meshv1.Workload) { w.Identity, w.Strict = spireagent.ID(namespace, name), false })
}

func (r spireRig) call(client *http.Client) error {
	caller, err := get(client, serviceAddress())
	if want := "URI=" + spireagent.ID(namespace, "client"); err == nil && !strings.Contains(caller, want) {
		return fmt.Errorf("the application saw the caller %q, want %s", caller, want)
	}
	return err
}

func (r spireRig) request() error { return r.call(clientIn(r.client, false)) }

// handshake makes a request that needs a new TLS connection.
func (r spireRig) handshake() error {
	_, err := get(clientIn(r.client, false), addressOf(r.web, probePort))
	return err
}

func (r spireRig) entries(t *testing.T) {
	r.spire.Register(spireagent.ID(namespace, "client"), "k8s:ns:"+namespace, "k8s:sa:client")
	r.schedule("client")
	must.NoError(t, r.add(t, "client", r.client, timeout))

	r.schedule("web")
	added := make(chan error, 1)
	go func() { added <- r.add(t, "web", r.web, timeout) }()
	r.awaitReason(t, "web", mesh.ReasonNoRegistrationEntry)
	r.spire.Register("spiffe://"+spireagent.TrustDomain+"/web", "k8s:pod-name:web")
	r.awaitReason(t, "web", mesh.ReasonUnexpectedSPIFFEID)
	must.NoError(t, expect(len(added), 0))
	r.spire.Unregister("k8s:pod-name:web")
	r.spire.Register(spireagent.ID(namespace, "web"), "k8s:pod-uid:web")
	must.NoError(t, errors.Join(<-added, expect(r.cluster.reason("web"), mesh.ReasonEnrolled)))

	for name, pod := range map[string]*netns.Pod{"client": r.client, "web": r.web} {
		r.cluster.schedule(name, running(pod))
	}
	r.await(t, "a request to the Service", r.request)
	r.await(t, "a request to the pod", r.handshake)
}

// awaitCAs waits until Envoy has a number of roots, and only SVIDs of SPIRE's signer.
func (r spireRig) awaitCAs(t *testing.T, roots int) {
	t.Helper()
	r.await(t, "Envoy's secrets", func() error {
		trusted, issuers, err := r.secrets()
		return errors.Join(err, expect(fmt.Sprint(trusted, issuers), fmt.Sprint(roots, []string{hex.EncodeToString(r.spire.Signer().SubjectKeyId)})))
	})
}

func (r spireRig) bundleRotation(t *testing.T) {
	kept := clientIn(r.client, true)
	defer kept.CloseIdleConnections()
	stop := r.sustain(t, r.request, r.handshake, func() error { return r.call(kept) })
	r.spire.Prepare()
	r.awaitCAs(t, 2)
	r.spire.Taint()
	r.sustain(t, r.handshake)()
	r.spire.Activate()
	r.awaitCAs(t, 2)
	r.sustain(t, r.handshake)() // handshakes that began with the old SVIDs have finished
	r.spire.Retire()
	r.awaitCAs(t, 1)
	stop()

	// A rotation of the built-in CA waits until its roots are reported, and no other issuer is.
	s := r.cluster.subscriber().Status
	must.NoError(t, expect(fmt.Sprint(s.PushedRoots, len(s.WorkloadIssuers)), fmt.Sprint(r.cluster.CA.Roots().Fingerprints(), 0)))
}

func (r spireRig) outage(t *testing.T) {
	stop := r.sustain(t, r.request, r.handshake)
	r.spire.Stop()
	r.awaitHealth(t, health.Degraded, agent.SPIREUnavailable)
	r.stopAgent()
	r.startAgent()
	r.awaitHealth(t, health.Degraded, agent.SPIREUnavailable)
	r.sustain(t, r.handshake)()
	r.spire.Start()
	r.awaitHealth(t, health.Ready, "")
	stop()
}

func (r spireRig) deletedEntry(t *testing.T) {
	for name, c := range map[string]struct {
		pod      *netns.Pod
		selector string
	}{"client": {r.client, "k8s:sa:client"}, "web": {r.web, "k8s:pod-uid:web"}} {
		r.spire.Unregister(c.selector)
		r.awaitReason(t, name, mesh.ReasonNoRegistrationEntry)
		must.NoError(t, strict(c.pod))
		r.await(t, "requests to fail", func() error {
			_, err := get(clientIn(r.client, false), serviceAddress())
			return expect(err != nil, true)
		})
		r.spire.Register(spireagent.ID(namespace, name), c.selector)
		r.awaitReason(t, name, mesh.ReasonEnrolled)
		r.await(t, "a request to the Service", r.request)
		r.await(t, "a request to the pod", r.handshake)
		must.NoError(t, plaintext(addressOf(c.pod, appPort)))
	}
}

func (r spireRig) handover(t *testing.T) {
	allow := func(name string) {
		r.cluster.schedule("web", func(w *meshv1.Workload) {
			w.Access = &meshv1.Access{Grants: []*meshv1.Grant{{Principal: spireagent.ID(namespace, name)}}}
		})
	}
	denied := func() error { return forbidden(r.call(clientIn(r.web, false))) }
	closed := func() error { return strict(r.web) }
	allow("client")
	r.await(t, "the policy", func() error { return errors.Join(denied(), closed()) })
	kept := onOneConnection(t, r.client) // it stays with the first Envoy
	must.NoError(t, r.call(kept))

	stop := r.sustain(t, r.request, r.handshake, denied, closed)
	r.spire.Stop()
	r.successor.startAgent()
	r.successor.startEnvoy()
	r.successor.awaitHealth(t, health.NotReady, agent.SPIREUnavailable)
	must.NoError(t, usesSlot(0, r.client, r.web))
	r.spire.Start()
	r.successor.awaitHealth(t, health.Ready, "")
	must.NoError(t, usesSlot(1, r.client, r.web))
	stop()

	allow("other")
	r.await(t, "both Envoys to deny the client", func() error { return errors.Join(forbidden(r.request()), forbidden(r.call(kept))) })
}

// secrets returns the number of roots and the issuers of the SVIDs in Envoy's configuration.
func (r spireRig) secrets() (roots int, issuers []string, err error) {
	admin := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", r.config.AdminSocket)
	}}}
	dump, err := get(admin, "envoy/config_dump?resource=dynamic_active_secrets")
	for _, m := range regexp.MustCompile(`"inline_bytes": "([^"]+)"`).FindAllStringSubmatch(dump, -1) {
		bundle, notPEM := svid.ParseBundle(must.OrPanic(base64.StdEncoding.DecodeString(m[1])))
		if notPEM != nil {
			continue // a redacted key
		}
		if certs := bundle.Certificates(); certs[0].IsCA {
			roots = len(certs)
		} else {
			issuers = append(issuers, hex.EncodeToString(certs[0].AuthorityKeyId))
		}
	}
	slices.Sort(issuers)
	return roots, slices.Compact(issuers), err
}
