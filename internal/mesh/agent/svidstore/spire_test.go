package svidstore

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/spiffe/go-spiffe/v2/spiffeid"
	delegatedv1 "github.com/spiffe/spire-api-sdk/proto/spire/api/agent/delegatedidentity/v1"
	"github.com/spiffe/spire-api-sdk/proto/spire/api/types"

	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/test/framework/spireagent"
)

// spireRig is a running SPIRE source.
type spireRig struct {
	*SPIRE
	t     *testing.T
	woken run.Signal
	stop  func()
}

func startSPIRE(t *testing.T, agent *spireagent.Agent, domain, dir string) spireRig {
	t.Helper()
	r := spireRig{t: t, woken: run.NewSignal()}
	var err error
	if r.SPIRE, err = OpenSPIRE(SPIREConfig{
		Socket: agent.Address, TrustDomain: spiffeid.RequireTrustDomainFromString(domain), Node: "node-1", Dir: dir, Wake: r.woken.Send,
		Requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "requests"}, []string{"result"}), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = r.Run(ctx) })
	r.stop = func() { cancel(); running.Wait() }
	t.Cleanup(r.stop)
	return r
}

// await waits until the description of a pod's state contains want.
func (r spireRig) await(pod Pod, want string) {
	r.t.Helper()
	for deadline := time.After(time.Minute); ; {
		held, err := r.Get(pod)
		roots, _ := r.Roots(svid.Bundle{})
		got := fmt.Sprintf("roots=%d svid=%t", len(roots.Certificates()), held != nil)
		if failure, ok := errors.AsType[*Failure](err); ok {
			got += fmt.Sprintf(" %s rejected=%t %s", failure.Reason, failure.Rejected, failure.Message)
		} else if held != nil {
			got += " issuer=" + held.Issuer
		}
		if strings.Contains(got, want) {
			return
		}
		select {
		case <-r.woken:
		case <-deadline:
			r.t.Fatalf("pod %s: %s, want %s", pod.Name, got, want)
		}
	}
}

func spirePod(name string) Pod {
	return Pod{UID: "uid-" + name, Namespace: "shop", Name: name, Identity: spireagent.ID("shop", "web"), Member: true}
}

func issuedBy(agent *spireagent.Agent) string {
	return "svid=true issuer=" + hex.EncodeToString(agent.Signer().SubjectKeyId)
}

const noEntry = "svid=false " + mesh.ReasonNoRegistrationEntry + " rejected=true"

func TestSPIREEntriesSelectPods(t *testing.T) {
	pod := spirePod("a")
	for name, c := range map[string]struct {
		id        string
		selectors []string
		want      string // empty for an SVID
	}{
		"ServiceAccount":    {pod.Identity, []string{"k8s:ns:shop", "k8s:sa:web"}, ""},
		"pod UID":           {pod.Identity, []string{"k8s:pod-uid:uid-a"}, ""},
		"pod and node name": {pod.Identity, []string{"k8s:pod-name:a", "k8s:node-name:node-1"}, ""},
		"another pod":       {pod.Identity, []string{"k8s:pod-uid:uid-b"}, noEntry},
		"another SPIFFE ID": {"spiffe://spire.test/web", []string{"k8s:ns:shop"}, "svid=false " + mesh.ReasonUnexpectedSPIFFEID + " rejected=true"},
	} {
		t.Run(name, func(t *testing.T) {
			agent := spireagent.New(t)
			agent.Register(c.id, c.selectors...)
			r := startSPIRE(t, agent, spireagent.TrustDomain, t.TempDir())
			r.Want([]Pod{pod})
			if c.want != "" {
				r.await(pod, c.want)
				agent.Register(pod.Identity, "k8s:sa:web")
			}
			r.await(pod, issuedBy(agent))
		})
	}
}

func TestSPIRERotationOutageAndDeletion(t *testing.T) {
	agent, dir, a, b := spireagent.New(t), t.TempDir(), spirePod("a"), spirePod("b")
	agent.Register(a.Identity, "k8s:pod-uid:uid-a")
	r := startSPIRE(t, agent, spireagent.TrustDomain, dir)
	r.Want([]Pod{a, b})
	r.await(b, noEntry)
	agent.Prepare()
	r.await(a, "roots=2 "+issuedBy(agent))
	agent.Activate()
	agent.Retire()
	r.await(a, "roots=1 "+issuedBy(agent))

	agent.Authorize(false)
	r.await(a, "svid=true SPIREUnavailable rejected=false SPIRE rejects aether-agent")
	agent.Stop()
	r.stop()
	r = startSPIRE(t, agent, spireagent.TrustDomain, dir)
	r.await(a, "roots=1 svid=true") // the reconciler reads before it calls Want
	r.Want([]Pod{a, b})
	r.await(a, "roots=1 svid=true SPIREUnavailable rejected=false the SPIRE agent does not answer")
	r.await(b, "svid=false SPIREUnavailable") // although it has the identity of a
	if r.Err() == nil {
		t.Error("Err() = nil during an outage")
	}

	agent.Authorize(true)
	agent.Start()
	r.await(a, issuedBy(agent))
	agent.Unregister("k8s:pod-uid:uid-a")
	r.await(a, noEntry)
	if files, err := os.ReadDir(r.podsDir()); err != nil || len(files) > 0 {
		t.Errorf("files after the entry was deleted = %v, %v", files, err)
	}
}

func TestSPIREPodKeepsItsSVIDWhileSPIRESignsTheNext(t *testing.T) {
	agent, pod := spireagent.New(t), spirePod("a")
	agent.Register(pod.Identity, "k8s:sa:web")
	r := startSPIRE(t, agent, spireagent.TrustDomain, t.TempDir())
	r.Want([]Pod{pod})
	before := issuedBy(agent)
	r.await(pod, before)
	agent.Prepare()
	agent.Taint()
	r.await(pod, before)
	agent.Activate()
	r.await(pod, issuedBy(agent))
}

func TestSPIRELeavingPodKeepsItsSVID(t *testing.T) {
	agent, leaving, staying := spireagent.New(t), spirePod("a"), spirePod("b")
	agent.Register(leaving.Identity, "k8s:sa:web")
	r := startSPIRE(t, agent, spireagent.TrustDomain, t.TempDir())
	r.Want([]Pod{leaving, staying})
	r.await(leaving, issuedBy(agent))
	leaving.Member = false
	r.Want([]Pod{leaving, staying})
	agent.Unregister("k8s:sa:web")
	r.await(staying, noEntry)
	r.await(leaving, "svid=true")
	r.Want(nil)
	if files, err := os.ReadDir(r.podsDir()); err != nil || len(files) > 0 {
		t.Errorf("files after the last pod = %v, %v", files, err)
	}
}

func TestSPIREWrongTrustDomainBlocksNoPod(t *testing.T) {
	r := startSPIRE(t, spireagent.New(t), "other.test", t.TempDir())
	r.Want([]Pod{spirePod("a")})
	r.await(spirePod("a"), "rejected=false SPIRE has no bundle for the trust domain other.test; set spire.trustDomain to one of [spiffe://spire.test]")
}

func TestSPIREUnusableSVIDIsNoRejection(t *testing.T) {
	agent, id := spireagent.New(t), spirePod("a").Identity
	pair := agent.Issue(id)
	for want, c := range map[string]struct {
		key []byte
		now time.Time
	}{"invalid": {agent.Issue(id).KeyDER(t), time.Now()}, "expired": {pair.KeyDER(t), pair.Cert.NotAfter}} {
		offered := &delegatedv1.X509SVIDWithKey{X509Svid: &types.X509SVID{CertChain: [][]byte{pair.Cert.Raw}}, X509SvidKey: c.key}
		if got, failure := choose([]*delegatedv1.X509SVIDWithKey{offered}, id, c.now); got != nil || failure.Rejected || !strings.Contains(failure.Message, want) {
			t.Errorf("choose() = %v, %+v, want an error about an %s SVID", got, failure, want)
		}
	}
}
