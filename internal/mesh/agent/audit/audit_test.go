package audit

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/netns"
	"aether.io/aether/internal/mesh/sandbox"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/test/framework/must"
)

// node has one pod without a network namespace.
type node struct {
	c      watch.Config
	target watch.Target
	losses uint64
}

func newNode() *node {
	n := &node{target: watch.Target{Record: &meshv1.Workload{}, Sandbox: sandbox.Sandbox{
		Pod: sandbox.Pod{Namespace: "shop", Name: "web", UID: "u"}, IPs: []netip.Addr{netip.MustParseAddr("10.0.0.1")},
	}}}
	n.c = watch.Config{
		Node: watch.Node{
			Targets:      func() []watch.Target { return []watch.Target{n.target} },
			ProbeSources: func(sandbox.Sandbox) ([]netip.Addr, error) { return nil, netns.ErrGone },
		},
		Losses:            func(context.Context) (uint64, error) { return n.losses, nil },
		OpenStreams:       func(context.Context) ([]mesh.OpenStream, error) { return nil, nil },
		ClusterAddresses:  func() []netip.AddrPort { return []netip.AddrPort{netip.MustParseAddrPort("10.96.0.1:0")} },
		BoundaryAddresses: func() mesh.BoundaryAddresses { return mesh.BoundaryAddresses{} },
		Log:               slog.New(slog.DiscardHandler),
	}
	return n
}

func (n *node) audit(t *testing.T) *Auditor {
	n.target.Policies, n.target.Accepted, n.target.Owner = &mesh.Policies{Audit: &mesh.Rules{}}, true, true
	a := must.OrPanic(New(n.c, prometheus.NewRegistry(), func() {}))
	a.step(t.Context())
	return a
}

func (n *node) deniedCalls(count int) (list []calllog.Entry) {
	for i := range count {
		call := mesh.Call{Identity: "a", Port: uint32(1 + i), Method: "GET", Path: "/"}
		list = append(list, calllog.Entry{Call: call, Destination: n.target.Sandbox.IPs[0], Audit: hcm.Denied, Start: time.Now()})
	}
	return list
}

func TestStreamCountsOnce(t *testing.T) {
	n := newNode()
	a := n.audit(t)
	ended := n.deniedCalls(1)[0]
	open := ended
	open.Open = true
	a.Record([]calllog.Entry{open, open, ended})
	if f := a.Read(t.Context(), "shop").Pods[0].Findings; len(f) != 1 || f[0].Count != 1 {
		t.Errorf("got %+v, want one call", f)
	}
}

func TestAuditReportsLossesAndFreesAllowedFindings(t *testing.T) {
	n := newNode()
	a := n.audit(t)
	a.Record(n.deniedCalls(maxFindings + 1))
	n.losses++
	n.target.Policies = &mesh.Policies{Audit: &mesh.Rules{Grants: []mesh.Grant{{Principal: "a", Port: 1}}}}
	a.step(t.Context())
	p := a.Read(t.Context(), "").Pods[0]
	if gaps := fmt.Sprint(p.Gaps); len(p.Findings) != maxFindings-1 || !strings.Contains(gaps, "keeps only") || !strings.Contains(gaps, "Envoy has dropped") {
		t.Errorf("got %d findings and the gaps %s", len(p.Findings), gaps)
	}
}

func TestEgressAuditDoesNotRunWithoutItsTap(t *testing.T) {
	n := newNode()
	a := n.audit(t)
	n.target.Policies = &mesh.Policies{EgressAudit: &mesh.Egress{}}
	a.step(t.Context())
	if got := a.Progress(""); got != (Progress{Policies: n.target.Policies}) || a.Read(t.Context(), "").Pods[0].Egress {
		t.Errorf("got %+v, want a failed attempt", got)
	}
}

func TestRecordsOfDeletedPodsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode()
		a := n.audit(t)
		const fit = maxOfDeleted / maxFindings
		for i := range fit + 2 {
			a.Record(n.deniedCalls(maxFindings))
			n.target.Sandbox.Pod.UID = fmt.Sprint(i)
			a.step(t.Context())
			<-time.After(lateCalls)
		}
		a.step(t.Context())
		if got := a.Read(t.Context(), "shop"); len(got.Pods) != fit+1 || got.Discarded["shop"].IsZero() {
			t.Errorf("got %d pods, and discarded %v", len(got.Pods), got.Discarded)
		}
	})
}

func TestPhasesOutlastTheirPodsAndAreBounded(t *testing.T) {
	for label, want := range map[string]int{
		"batch.kubernetes.io/job-name": 1, "rollouts-pod-template-hash": 1, "app": maxPhases + 1, "apps.kubernetes.io/pod-index": maxPhases + 1,
	} {
		n := newNode()
		a := n.audit(t)
		for i := range maxPhases + 10 {
			n.target.Sandbox.Pod.UID = fmt.Sprint(i)
			n.target.Record.AuditLabels = []string{fmt.Sprint(label, "=", i)}
			a.setPods([]watch.Target{n.target}, time.Now())
		}
		if got := len(a.phases.in("shop")); got != want {
			t.Errorf("pods that differ in %s leave %d phases, want %d", label, got, want)
		}
	}
}
