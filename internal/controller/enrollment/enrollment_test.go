package enrollment_test

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/controller/enrollment"
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/workload"
)

// rig is a Service with one pod that belongs in the mesh, and the agent of its node. It fakes all of the
// Service's dependencies.
type rig struct {
	*enrollment.Service
	metrics *prometheus.Registry
	log     bytes.Buffer

	caller             fleet.Peer
	ref                *discoveryv1.PodRef
	csr                []byte
	pod                *corev1.Pod
	labels             map[string]string // the labels that every namespace has
	removing, unsynced bool
	denied             deny.Target
	failure            error // the error that the CA and the API server return

	signed []svid.Request
	stored enrollment.Condition
	events []string
}

func newRig(t *testing.T) *rig {
	t.Helper()
	return newRigWith(t, false)
}

func newRigWith(t *testing.T, spire bool) *rig {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{
		metrics: prometheus.NewRegistry(), labels: map[string]string{mesh.ManagedLabel: "true"},
		caller: fleet.Peer{ID: "agent-1", Node: "node-1", Identity: "spiffe://td/ns/aether-system/sa/aether-agent"},
		ref:    &discoveryv1.PodRef{Namespace: "shop", Name: "cart-1", Uid: "u"},
		pod: &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "cart-1", UID: "u"},
			Spec:       corev1.PodSpec{NodeName: "node-1", ServiceAccountName: "cart"},
		},
	}
	if r.csr, err = x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, key); err != nil {
		t.Fatal(err)
	}
	domain, _ := svid.ParseTrustDomain("td")
	r.Service, err = enrollment.New(enrollment.Config{
		TrustDomain: domain, Policy: mesh.Policy{ReleaseNamespace: "aether-system"}, Objects: r, Gateways: r, CA: r, Conditions: r, Successors: r,
		SPIRE: spire, Denials: func() deny.List { return deny.NewList(r.denied) },
		Warn: func(about corev1.ObjectReference, reason, _ string) {
			r.events = append(r.events, about.Name+" "+reason)
		},
		Log: slog.New(slog.NewTextHandler(&r.log, nil)), Registerer: r.metrics,
	})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func (r *rig) Object(k object.Key) object.Object {
	switch {
	case k == object.Key{Kind: object.Pod, Namespace: r.pod.Namespace, Name: r.pod.Name}:
		return r.pod
	case k.Kind == object.Namespace:
		return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Labels: r.labels}}
	case k == workload.RemovalKey("aether-system") && r.removing:
		return &corev1.ConfigMap{}
	}
	return nil
}

func (r *rig) Synced() bool { return !r.unsynced }

func (*rig) HasAccount(namespace, account string) bool {
	return namespace == "shop" && account == "web-coxswain"
}

func (r *rig) Sign(_ context.Context, req svid.Request) (svid.Issued, error) {
	if r.failure != nil {
		return svid.Issued{}, r.failure
	}
	r.signed = append(r.signed, req)
	return svid.Issued{Chain: [][]byte{[]byte("leaf")}, Serial: "0abc"}, nil
}

func (r *rig) Set(_ context.Context, _ *corev1.Pod, want enrollment.Condition) (changed bool, err error) {
	if r.failure != nil {
		return false, r.failure
	}
	changed, r.stored = r.stored != want, want
	return changed, nil
}

func (r *rig) issue(t *testing.T) error {
	_, err := r.Issue(t.Context(), r.caller, &discoveryv1.IssueWorkloadRequest{Pod: r.ref, CsrDer: r.csr})
	return err
}

func (r *rig) report(t *testing.T, meshed bool, reason, message string) error {
	_, err := r.Report(t.Context(), r.caller, &discoveryv1.ReportWorkloadRequest{Pod: r.ref, Meshed: meshed, Reason: reason, Message: message})
	return err
}

func TestAuthorization(t *testing.T) {
	const ok, denied, excluded = codes.OK, codes.PermissionDenied, codes.FailedPrecondition
	all := func(c codes.Code) [3]codes.Code { return [3]codes.Code{c, c, c} }
	for name, c := range map[string]struct {
		change func(*rig)
		want   [3]codes.Code // for an SVID or Meshed=True, for Meshed=False, and for removal
	}{
		"the agent's own pod":     {func(*rig) {}, all(ok)},
		"a terminating pod":       {func(r *rig) { r.pod.DeletionTimestamp = &metav1.Time{} }, all(ok)},
		"a proxy calls":           {func(r *rig) { r.caller.Identity = "spiffe://td/ns/aether-system/sa/coxswain-shared-proxy" }, all(denied)},
		"another release's agent": {func(r *rig) { r.caller.Identity = "spiffe://td/ns/shop/sa/aether-agent" }, all(denied)},
		"an SVID without a node":  {func(r *rig) { r.caller.Node, r.pod.Spec.NodeName = "", "" }, all(denied)},
		"another node's pod":      {func(r *rig) { r.pod.Spec.NodeName = "node-2" }, all(denied)},
		"no pod reference":        {func(r *rig) { r.ref = nil }, all(codes.InvalidArgument)},
		"an unknown pod":          {func(r *rig) { r.ref.Name = "other" }, all(codes.NotFound)},
		"a replaced pod":          {func(r *rig) { r.pod.UID = "new" }, all(codes.NotFound)},
		"before the initial list": {func(r *rig) { r.unsynced = true }, all(codes.Unavailable)},
		"the backends fail":       {func(r *rig) { r.failure = svid.ErrUnusable }, all(codes.Unavailable)},
		"an unmanaged namespace":  {func(r *rig) { r.labels = nil }, [3]codes.Code{excluded, excluded, ok}},
		"a pod that opted out":    {func(r *rig) { r.pod.Labels = map[string]string{mesh.ManagedLabel: "false"} }, [3]codes.Code{excluded, excluded, ok}},
		"during removal":          {func(r *rig) { r.removing = true }, [3]codes.Code{excluded, excluded, ok}},
		"a Gateway's account":     {func(r *rig) { r.pod.Spec.ServiceAccountName = "web-coxswain" }, [3]codes.Code{denied, ok, ok}},
		"a denied pod":            {func(r *rig) { r.denied = deny.Target{Kind: deny.PodUID, Value: "u"} }, [3]codes.Code{denied, ok, ok}},
		"a denied account": {
			func(r *rig) { r.denied = deny.Target{Kind: deny.SPIFFEID, Value: "spiffe://td/ns/shop/sa/cart"} },
			[3]codes.Code{denied, ok, ok},
		},
		"a pod that is leaving": {
			func(r *rig) { r.labels, r.pod.Status.Conditions = nil, []corev1.PodCondition{{Type: mesh.Condition}} },
			[3]codes.Code{excluded, ok, ok},
		},
		"the controller's account": {
			func(r *rig) {
				r.ref.Namespace, r.pod.Namespace, r.pod.Spec.ServiceAccountName = "aether-system", "aether-system", svid.ControllerAccount
			},
			[3]codes.Code{excluded, excluded, ok},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			c.change(r)
			if err := r.issue(t); status.Code(err) != c.want[0] || (len(r.signed) == 1) != (err == nil) {
				t.Errorf("IssueWorkload signed %d SVIDs and returned %v, want %s", len(r.signed), err, c.want[0])
			}
			for i, want := range []enrollment.Condition{{Meshed: true, Reason: mesh.ReasonEnrolled}, {Reason: "CaptureFailed"}, {}} {
				r.stored = enrollment.Condition{Reason: "Earlier"}
				if err := r.report(t, want.Meshed, want.Reason, ""); status.Code(err) != c.want[i] || (r.stored == want) != (err == nil) {
					t.Errorf("ReportWorkload %+v stored %+v and returned %v, want %s", want, r.stored, err, c.want[i])
				}
			}
		})
	}
}

func TestSVIDNamesTheAccountAndNoPod(t *testing.T) {
	r := newRig(t)
	if err := r.issue(t); err != nil {
		t.Fatal(err)
	}
	if got := r.signed[0]; got.ID.String() != "spiffe://td/ns/shop/sa/cart" || !got.Pod.IsZero() {
		t.Errorf("signed %+v", got)
	}
	r.csr = []byte("garbage")
	if err := r.issue(t); status.Code(err) != codes.InvalidArgument {
		t.Errorf("an invalid CSR: %v", err)
	}
	for _, want := range []string{`msg="workload SVID issued"`, "node=node-1 namespace=shop pod=cart-1 pod_uid=u identity=spiffe://td/ns/shop/sa/cart serial=0abc", "code=InvalidArgument"} {
		if !strings.Contains(r.log.String(), want) {
			t.Errorf("the log lacks %s:\n%s", want, &r.log)
		}
	}
	families, err := r.metrics.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, m := range families[0].GetMetric() {
		got = append(got, fmt.Sprintf("%s %s %g", m.GetLabel()[1].GetValue(), m.GetLabel()[0].GetValue(), m.GetCounter().GetValue()))
	}
	if want := []string{"IssueWorkload InvalidArgument 1", "IssueWorkload OK 1"}; !slices.Equal(got, want) {
		t.Errorf("%s = %q, want %q", families[0].GetName(), got, want)
	}
}

func TestReasonAndMessageAreBounded(t *testing.T) {
	r := newRig(t)
	for _, reason := range []string{"", "lowerCase", "Two Words", "Line\n", "A" + strings.Repeat("a", 64)} {
		if err := r.report(t, true, reason, ""); status.Code(err) != codes.InvalidArgument {
			t.Errorf("reason %q: %v, want InvalidArgument", reason, err)
		}
	}
	err := r.report(t, false, "CaptureFailed", "x"+strings.Repeat("é", 1000))
	if want := "x" + strings.Repeat("é", 511); err != nil || r.stored.Message != want {
		t.Errorf("stored %d bytes with error %v, want %d", len(r.stored.Message), err, len(want))
	}
}

func TestEventsAreRecordedOncePerChange(t *testing.T) {
	r := newRig(t)
	for _, c := range []enrollment.Condition{
		{Meshed: true, Reason: mesh.ReasonEnrolled}, {}, {Reason: "CaptureFailed"}, {Meshed: true, Reason: mesh.ReasonEnrolledWhileRunning},
	} {
		if err := errors.Join(r.report(t, c.Meshed, c.Reason, ""), r.report(t, c.Meshed, c.Reason, "")); err != nil {
			t.Fatal(err)
		}
	}
	if want := []string{"cart-1 NotMeshed", "cart-1 EnrolledWhileRunning"}; !slices.Equal(r.events, want) {
		t.Errorf("Events %q, want %q", r.events, want)
	}
}

func TestRateLimitIsPerCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		agent := r.caller
		exhaust := func() (accepted int) {
			for accepted < 2000 && status.Code(r.report(t, false, "", "")) != codes.ResourceExhausted {
				accepted++
			}
			return accepted
		}
		r.caller.Identity = "spiffe://td/ns/aether-system/sa/coxswain-shared-proxy"
		exhaust()
		r.caller = fleet.Peer{Identity: agent.Identity, Node: "node-2"}
		exhaust()
		r.caller = agent
		if n := exhaust(); n != 1000 {
			t.Errorf("a burst of %d requests was accepted, want 1000", n)
		}
		<-time.After(time.Second)
		if n := exhaust(); n != 100 {
			t.Errorf("%d requests were accepted after a second, want 100", n)
		}
	})
}

func TestSPIRELeavesOnlyConditionsToTheController(t *testing.T) {
	r := newRigWith(t, true)
	if err := r.issue(t); status.Code(err) != codes.FailedPrecondition || len(r.signed) > 0 {
		t.Errorf("Issue() = %v and signed %v, want FAILED_PRECONDITION", err, r.signed)
	}
	if err := r.report(t, false, mesh.ReasonNoRegistrationEntry, "create one"); err != nil || len(r.events) != 1 {
		t.Errorf("Report() = %v with Events %v, want one Event", err, r.events)
	}
	if err := r.report(t, true, mesh.ReasonEnrolled, ""); err != nil || !r.stored.Meshed {
		t.Errorf("Report() = %v and stored %+v", err, r.stored)
	}
}

func TestOnlyThePodsAgentCanWarnWithAKnownReason(t *testing.T) {
	r := newRig(t)
	warn := func(reason string) codes.Code {
		_, err := r.Warn(t.Context(), r.caller, &discoveryv1.WarnWorkloadRequest{Pod: r.ref, Reason: reason})
		return status.Code(err)
	}
	got := []codes.Code{warn(mesh.ReasonMemoryExceeded), warn("Invented")}
	r.caller.Node = "node-2"
	got = append(got, warn(mesh.ReasonPortInUse))
	if !slices.Equal(got, []codes.Code{codes.OK, codes.InvalidArgument, codes.PermissionDenied}) || !slices.Equal(r.events, []string{"cart-1 MeshMemoryExceeded"}) {
		t.Errorf("results %v, Events %q", got, r.events)
	}
}

func TestSandboxIPsAreValidated(t *testing.T) {
	for name, c := range map[string]struct {
		node, ips, stored string
		meshed            bool
		want              codes.Code
	}{
		"both families":        {"node-1", "fd00::1 10.0.0.1", "10.0.0.1 fd00::1", true, codes.OK},
		"not meshed":           {"node-1", "10.0.0.1", "", false, codes.OK},
		"two of one family":    {"node-1", "10.0.0.1 10.0.0.2", "", true, codes.InvalidArgument},
		"link-local":           {"node-1", "fe80::1", "", true, codes.InvalidArgument},
		"not an address":       {"node-1", "cart", "", true, codes.InvalidArgument},
		"another node's agent": {"node-2", "10.0.0.1", "", true, codes.PermissionDenied},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			r.caller.Node = c.node
			_, err := r.Report(t.Context(), r.caller, &discoveryv1.ReportWorkloadRequest{Pod: r.ref, Meshed: c.meshed, Reason: "Any", SandboxIps: strings.Fields(c.ips)})
			if stored := strings.Join(r.stored.SandboxIPs.Strings(), " "); status.Code(err) != c.want || stored != c.stored {
				t.Errorf("stored %q and returned %v, want %q and %s", stored, err, c.stored, c.want)
			}
		})
	}
}
