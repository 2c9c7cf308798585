//go:build component

package agent_test

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/cli/policyaudit"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/suggest"
	"aether.io/aether/internal/discovery/health"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
	"aether.io/aether/test/framework/wait"
)

var auditSeed = flag.Uint64("audit-seed", 1, "seed of the traffic and policies of TestAuditPredictsEnforcement")

// auditRig sends a scenario through a node.
type auditRig struct {
	*rig
	s        *scenario
	settings remote.Settings
	stranger *netns.Pod // outside the cluster

	baseline map[string]string // the outcomes without a policy
	streams  map[string]func() (string, error)
	listed   map[string]policyaudit.Entry
}

func TestAuditPredictsEnforcement(t *testing.T) {
	r := newAuditRig(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"all calls work without a policy", r.withoutPolicy},
		{"an audit changes no call, and lists open streams", r.underAudit},
		{"a deleted pod's first call stays listed", r.deletedPod},
		{"the offered rules remove their entries", r.offeredRules},
		{"enforcement denies exactly the listed calls", r.underEnforcement},
		{"a narrower policy is audited beside the enforced one", r.narrowerPolicy},
		{"a restart leaves a gap", r.restartLeavesGap},
	} {
		if !t.Run(step.name, step.run) {
			t.Fatalf("the seed was %d", *auditSeed)
		}
	}
}

func newAuditRig(t *testing.T) *auditRig {
	dns, c := nameserver.Start(t), newCluster(t)
	r := &auditRig{rig: &rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}, streams: map[string]func() (string, error){}}
	r.settings.TrustDomain = r.config.TrustDomain.Name()
	r.config.MetricsAddress = "127.0.0.1:7005"
	r.client, r.web, r.stranger = r.newPodWith(netns.DualStack), netns.New(t, r.config.NetnsDir), r.newPod()
	other := r.newPod()
	for _, port := range []int{appPort, oldStreamPort} {
		serveSeen(t, r.web.Listen(t, fmt.Sprint(":", port)))
	}
	dns.Set(pinnedName, netns.New(t, t.TempDir()).IP.String())
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	r.startPermissive(t, "web", r.web)
	r.startPermissive(t, "other", other)
	c.schedule("client", func(w *meshv1.Workload) { w.Ips = []string{r.client.IP.String(), r.client.IPv6.String()} })
	r.awaitReason(t, "client", mesh.ReasonEnrolledWhileRunning)
	for _, pod := range []*netns.Pod{r.client, other} {
		r.await(t, "a request in the mesh", func() error {
			_, err := get(clientIn(pod, false), serviceAddress())
			return err
		})
	}
	r.s = newScenario(t, *auditSeed)
	r.s.addInbound(r.web, map[string]*netns.Pod{"client": r.client, "other": other}, []*netns.Pod{r.stranger, r.newPod()})
	r.s.addOutbound(r.client, dns)
	return r
}

// encode does the controller's job for a pod with the label app.
func (r *auditRig) encode(app string, egress ...*configv1.EgressPolicy) func(*meshv1.Workload) {
	var in, out []podpolicy.Policy
	if app == "web" {
		in = append(in, podpolicy.Compile(r.s.access, "", r.settings.TrustDomain))
	}
	for _, p := range egress {
		out = append(out, podpolicy.Compile(p, "", ""))
	}
	a, e := podpolicy.SumAccess(in, "", r.settings.TrustDomain), podpolicy.SumEgress(out)
	return func(w *meshv1.Workload) {
		mesh.Policies{Rules: a.Rules, Audit: a.Audit, Plaintext: a.Plaintext, PlaintextAudit: a.PlaintextAudit, Egress: e.Rules, EgressAudit: e.Audit}.Encode(w)
		w.AuditLabels = []string{"app=" + app}
	}
}

// apply returns once the policies are Applied.
func (r *auditRig) apply(t *testing.T, egress ...*configv1.EgressPolicy) {
	r.cluster.schedule("web", r.encode("web"))
	r.cluster.schedule("client", r.encode("client", egress...))
	const workload = resource.OwnTypePrefix + "mesh.v1.Workload"
	records := []resource.Name{{TypeURL: workload, Name: "client"}, {TypeURL: workload, Name: "web"}}
	r.await(t, "the agent to apply the policies", func() error {
		return expect(r.cluster.Cache.Verdict(must.OrPanic(scope.Node(nodeName)), records, 0).IsLive(), true)
	})
}

// audit returns the report of "aetherctl policy audit", and the entries that predict a failure by their auditKey.
func (r *auditRig) audit(access *configv1.AccessPolicy, egress ...*configv1.EgressPolicy) (policyaudit.Report, map[string]policyaudit.Entry) {
	var agent policyaudit.Agent
	agent.Err = r.inspect.Get(r.t.Context(), observe.AuditQuery(namespace), &agent.Record)
	in := policyaudit.Input{
		Settings: r.settings, Access: []*configv1.AccessPolicy{access}, Egress: egress, Agents: []policyaudit.Agent{agent}, Cluster: suggest.NewCluster(r.settings),
	}
	for _, name := range []string{"client", "web"} {
		in.Pods = append(in.Pods, policyaudit.Pod{Namespace: namespace, Name: name, UID: name, Labels: map[string]string{"app": name}, Meshed: true})
	}
	report, listed := in.Report(), map[string]policyaudit.Entry{}
	for _, e := range report.Entries {
		peer := e.Caller
		if peer == "" {
			peer = e.Addresses[0].String()
		}
		if e.Effect != observe.EffectWarning {
			listed[auditKey(peer, uint16(e.Port), e.Method, e.Path)] = e
		}
	}
	return report, listed
}

func (r *auditRig) withoutPolicy(t *testing.T) {
	r.baseline = r.s.send()
	for key, outcome := range r.baseline {
		if strings.HasPrefix(outcome, "failed") {
			t.Errorf("%s %s: %s", key, r.s.about[key], outcome)
		}
	}
	open := func(key, to, head string) {
		conn := must.Get(r.client.DialContext(t.Context(), "tcp", to))(t)
		r.t.Cleanup(func() { _ = conn.Close() })
		talk := rawRequest(head + "\r\nHost: web")
		r.baseline[key] = must.Get(talk(conn, ""))(t)
		r.streams[key] = func() (string, error) { return r.s.converse(r.client, to, "", talk) }
	}
	client := controlplane.Identity(namespace, "client").String()
	serveSeen(r.t, r.stranger.Listen(r.t, fmt.Sprint(":", oldStreamPort)))
	open(auditKey(client, appPort, "POST /shop.Cart/Stream"), serviceAddress(), "POST /shop.Cart/Stream HTTP/1.1\r\nContent-Type: application/grpc\r\nContent-Length: 0")
	open(auditKey(client, appPort, "GET /chatStream"), addressOf(r.web, appPort), "GET /chatStream HTTP/1.1\r\nConnection: upgrade\r\nUpgrade: websocket")
	open(auditKey(client, oldStreamPort), addressOf(r.web, oldStreamPort), "GET / HTTP/1.1")
	open(auditKey(r.stranger.IP.String(), oldStreamPort), addressOf(r.stranger, oldStreamPort), "GET / HTTP/1.1")
}

func (r *auditRig) underAudit(t *testing.T) {
	r.apply(t, r.s.egress)
	for key, outcome := range r.s.send() {
		if outcome != r.baseline[key] {
			t.Errorf("%s %s: got %q, want %q", key, r.s.about[key], outcome, r.baseline[key])
		}
	}
	// A refusal lets a client try its next address. The call also marks the end of the outbound traffic.
	const closedPort = 81
	_, err := r.client.DialContext(t.Context(), "tcp", addressOf(r.stranger, closedPort))
	must.NoError(t, expect(errors.Is(err, syscall.ECONNREFUSED), true))
	exchange(t, r.client, serviceAddress(), "GET", "/last", "")
	last := []string{auditKey(r.stranger.IP.String(), closedPort), auditKey(controlplane.Identity(namespace, "client").String(), appPort, "GET /last")}

	var report policyaudit.Report
	r.await(t, "the last calls and the open streams", func() error {
		report, r.listed = r.audit(r.s.access, r.s.egress)
		for _, key := range slices.AppendSeq(last, maps.Keys(r.streams)) {
			if e := r.listed[key]; e.Count == 0 || e.Open != (r.streams[key] != nil) {
				return fmt.Errorf("%s has the entry %+v; gaps: %v", key, e, report.Gaps)
			}
		}
		return nil
	})
	must.NoError(t, expect(fmt.Sprint(report.Result, report.Gaps), "Denials[]"))
	for key, e := range r.listed {
		if e.Count != 1 || e.Effect == observe.EffectUnknown && !e.Open {
			t.Errorf("%s %s: got %+v, want one call with a known effect", key, r.s.about[key], e)
		}
	}
	maps.DeleteFunc(r.listed, func(key string, _ policyaudit.Entry) bool { return slices.Contains(last, key) })
	r.checkSignals(t)
	r.watch(false)
}

func (r *auditRig) checkSignals(t *testing.T) {
	wait.Contains(t, fmt.Sprintf(`envoy_aether_egress_audited_total{destination_host=%q,destination_port="81",protocol="tcp",source_namespace="shop",source_pod="client"} 1`, r.stranger.IP), func() string {
		page, _ := get(&http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, r.config.MetricsAddress+"/metrics")
		return page
	})
	var traffic inspect.Traffic
	must.NoError(t, r.inspect.Get(t.Context(), inspect.TrafficPath, &traffic))
	if !slices.ContainsFunc(traffic.Denials, func(s inspect.Series) bool {
		return s.Audited && s.Client == "shop/client" && s.Host == "api.zone0.example"
	}) {
		t.Errorf("top lacks the audited host: %+v", traffic.Denials)
	}
}

func (r *auditRig) deletedPod(t *testing.T) {
	job := r.newPod()
	r.cluster.schedule("job", r.encode("client", r.s.egress))
	must.NoError(t, r.add(t, "job", job, timeout))
	must.Get(get(clientIn(job, false), addressOf(r.stranger, appPort)))(t)
	plugin, args := r.plugin(t, "job", job, timeout)
	must.NoError(t, plugin.Del(args))
	r.cluster.edit(func() { delete(r.cluster.pods, "job") })
	r.await(t, "the call of the deleted pod", func() error {
		taps := tapsIn(job)
		_, listed := r.audit(r.s.access, r.s.egress)
		return errors.Join(expect(taps, 0), expect(fmt.Sprint(listed[auditKey(r.stranger.IP.String(), appPort)].Pods), "[job]"))
	})
}

func (r *auditRig) offeredRules(t *testing.T) {
	access, egress := r.s.access.DeepCopy(), r.s.egress.DeepCopy()
	report, _ := r.audit(access, egress)
	from := report.Period.From
	must.NoError(t, expect(report.Period.Cause, "the audit of some pods started in namespace shop"))
	for _, e := range report.Entries {
		access.Spec.Rules = append(access.Spec.Rules, e.Add.Rules...)
		access.Spec.PlaintextPorts = append(access.Spec.PlaintextPorts, e.Add.PlaintextPorts...)
		egress.Spec.Allow = append(egress.Spec.Allow, e.Add.Allow...)
	}
	report, _ = r.audit(access, egress)
	must.NoError(t, expect(report.Period.From, from))
	for _, e := range report.Entries {
		if !strings.Contains(e.Reason, "that rule") && !strings.Contains(e.Reason, "restart the pod") {
			t.Errorf("an entry remains: %+v", e)
		}
	}
	r.await(t, "a watch to see the streams that are older than it", func() error {
		seen := fmt.Sprint(r.watch(false))
		return wait.Expect(strings.Contains(seen, "grpc POST[/shop.Cart/Stream]") && strings.Contains(seen, "/chatStream"), "it has %s", seen)
	})
	r.watch(true)
}

func (r *auditRig) underEnforcement(t *testing.T) {
	r.s.access.Spec.Mode, r.s.egress.Spec.Mode = configv1.PolicyModeEnforce, configv1.PolicyModeEnforce
	r.apply(t, r.s.egress)
	maps.Copy(r.s.calls, r.streams)
	for key, outcome := range r.s.send() {
		if e, listed := r.listed[key]; listed != (outcome != r.baseline[key]) {
			t.Errorf("%s %s: got %q, and %q without a policy; the audit has %+v", key, r.s.about[key], outcome, r.baseline[key], e)
		}
	}
	for key, e := range r.listed {
		if r.s.calls[key] == nil {
			t.Errorf("the audit lists a call that was not made: %+v", e)
		}
	}
	t.Logf("%d of %d calls were listed", len(r.listed), len(r.s.calls))
}

// nothingOutside is an audited policy without rules.
func (r *auditRig) nothingOutside() *configv1.EgressPolicy {
	p := r.s.egress.DeepCopy()
	p.Name, p.Spec.Mode, p.Spec.Allow = "narrower", configv1.PolicyModeAudit, nil
	return p
}

func (r *auditRig) narrowerPolicy(t *testing.T) {
	r.apply(t, r.s.egress, r.nothingOutside())
	want := map[string]bool{}
	for key, outcome := range r.s.send() {
		if r.s.about[key] != "" && outcome == r.baseline[key] {
			want[key] = true
		}
	}
	r.await(t, "the calls that only the enforced policy allows", func() error {
		_, listed := r.audit(r.s.access, r.s.egress, r.nothingOutside())
		got := map[string]bool{}
		for key := range listed {
			if r.s.about[key] != "" && r.listed[key].Effect != observe.EffectRedirected {
				got[key] = true
			}
		}
		return expect(cmp.Diff(want, got), "")
	})
}

func (r *auditRig) restartLeavesGap(t *testing.T) {
	r.stopAgent()
	r.startAgent()
	wait.Contains(t, "the agent restarted", func() string {
		report, _ := r.audit(r.s.access, r.s.egress, r.nothingOutside())
		return fmt.Sprint(report.Gaps)
	})
}
