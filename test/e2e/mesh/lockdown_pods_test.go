//go:build cluster

package mesh_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"aether.io/aether/internal/cli/policyaudit"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/outside"
	"aether.io/aether/test/framework/traffic"
)

// checkAudit requires a complete record with exactly some denials, each as its protocol, peer and port.
func (r rig) checkAudit(t *testing.T, want []string) {
	t.Helper()
	out := r.Aetherctl("policy", "audit", "--namespace", r.Namespace, "--output", "json", "--fail-on", "never")
	var report policyaudit.Report
	must.NoError(t, json.Unmarshal([]byte(out), &report))
	var got []string
	for _, e := range report.Entries {
		switch {
		case e.Effect == observe.EffectUnknown, e.Effect == observe.EffectWarning: // outside connections from before the audit
		case e.Protocol == "plaintext":
			got = append(got, fmt.Sprint("plaintext ", e.Port))
		default:
			got = append(got, fmt.Sprint(e.Protocol, " ", e.Caller+e.Host, " ", e.Port))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) || len(report.Gaps) > 0 {
		t.Errorf("the audit must list %q and no gap:\n%s", want, out)
	}
}

// The test follows docs/guides/mesh-lockdown.md under traffic.
func TestPodsLongLockDownLosesNoRequest(t *testing.T) {
	r, ca := newRig(t, managed), outside.Start(t).Pool()
	r.Gateway("edge", "shop.example.com", "server")
	r.Deploy(app{Name: "server", Node: clientNode, MilliCPU: 100}, app{Name: "front", Node: clientNode}, app{Name: "backup", Node: serverNode},
		app{Name: "legacy", Node: serverNode, Labels: mesh.ManagedLabel + `: "false"`})
	front, backup, byName := r.from("front"), r.from("backup"), outside.Resolving(r.from("front"))
	web, greeting := r.ServiceAddress("server", "80"), r.ServiceAddress("server", "90")
	r.awaitCaller(front, web, r.identity("front"))
	r.awaitCaller(backup, web, r.identity("backup"))

	const api = "api.outside.test"
	pooled, pooledOutside := r.open(backup, greeting), r.open(byName, api+":3306")
	var flows []*traffic.Flow
	for _, c := range []traffic.Config{
		{Dial: front, Address: web, Host: "server", Kinds: append([]traffic.Kind{traffic.Once, traffic.GRPC}, traffic.Kinds...)},
		{Dial: front, Address: net.JoinHostPort(r.podIP("server"), "8080"), Kinds: []traffic.Kind{traffic.Once}},
		{Dial: backup, Address: greeting, Kinds: []traffic.Kind{traffic.TCP}},
		{Dial: r.from("legacy"), Address: greeting, Kinds: []traffic.Kind{traffic.TCP}},
		{Address: r.awaitGateway("edge"), Host: "shop.example.com", Kinds: []traffic.Kind{traffic.Once}},
		{Dial: byName, Address: api + ":80", Kinds: []traffic.Kind{traffic.Once, traffic.Fresh}},
		{Dial: traffic.WithTLS(byName, ca, api), Address: api + ":443", Kinds: []traffic.Kind{traffic.Once, traffic.Fresh}},
		{Dial: byName, Address: api + ":3306", Kinds: []traffic.Kind{traffic.TCP}},
	} {
		c.Interval = requestTimeout / 100
		flows = append(flows, traffic.StartWith(t, c))
	}

	suggested := r.Aetherctl("policy", "suggest", "--namespace", r.Namespace, "--duration", "10s")
	t.Log(suggested)
	if !strings.Contains(suggested, "plaintextPorts:") || !strings.Contains(suggested, api) || strings.Contains(suggested, "cidrs:") {
		t.Errorf("the output must open a port for the caller without an identity, and list the outside host by its name")
	}
	apply := func(policies string) {
		t.Helper()
		r.Apply(policies)
		r.Kubectl("wait", "--for=condition=Applied", "accesspolicies,egresspolicies", "--all", waitFlag)
	}
	unseen := r.open(front, r.ServiceAddress("backup", "90"))
	apply(suggested)
	unseen.check(t, "in audit mode")
	denials := []string{"tcp " + r.identity("front") + " 9090"}
	r.checkAudit(t, denials)

	// In audit mode, new calls succeed and are counted and listed.
	newCaller, newPath := request{dial: backup, address: web}, request{dial: front, address: web, path: "/admin"}
	newHost := request{dial: traffic.WithTLS(byName, ca, "other.outside.test"), address: "other.outside.test:443"}
	for _, q := range []request{newCaller, newPath, newHost, {dial: r.from("legacy"), address: web}} {
		if _, _, err := q.send(t.Context()); err != nil {
			t.Errorf("audit mode breaks a request to %s%s: %v", q.address, q.path, err)
		}
	}
	r.awaitMetric("aether_access_audited_total", r.identity("backup"), `"http"`, "} 1\n")
	r.awaitMetric("aether_access_audited_total", r.identity("front"), "} 1\n")
	r.awaitMetric("aether_egress_audited_total", r.pod("front"), "other.outside.test", "} 1\n")
	r.awaitMetric("aether_agent_plaintext_audited_total", r.pod("server"))
	r.checkAudit(t, append(denials, "http "+r.identity("backup")+" 8080", "http "+r.identity("front")+" 8080", "plaintext 8080", "tls other.outside.test 443"))

	apply(strings.ReplaceAll(suggested, "mode: Audit", "mode: Enforce"))
	r.label(mesh.DefaultAccessLabel + "=deny")
	if unseen.Echo("after enforcement") == nil {
		t.Error("a connection that no policy allows continues")
	}
	r.awaitDenial(newCaller, r.identity("backup"))
	r.awaitDenial(newPath, "with this request")
	r.awaitDenial(request{dial: byName, address: "other.outside.test:80"}, "other.outside.test")
	r.awaitRefusal(r.from("legacy"), web)
	if _, _, err := newHost.send(t.Context()); err == nil {
		t.Error("a new outside host is reached")
	}
	r.awaitMetric("aether_egress_denied_total", r.pod("front"), "other.outside.test")

	// A forged name leads to the host that has the name, whatever address the client dials.
	other := outside.IP("other.outside.test")
	for _, q := range []request{
		{dial: traffic.WithTLS(front, ca, api), address: other + ":443"},
		{dial: front, address: other + ":80", host: api},
	} {
		if seen, _, err := q.send(t.Context()); err != nil || seen.Backend != api {
			t.Errorf("a request for %s at %s reaches %q; error %v", api, q.address, seen.Backend, err)
		}
	}

	r.Deploy(app{Name: "new", Node: serverNode})
	r.awaitDenial(request{dial: front, address: r.ServiceAddress("new", "80")}, r.identity("front"))
	r.Eventually(func(ctx context.Context) string {
		out, _ := r.AetherctlCommand(ctx, "trace", "http://server."+r.Namespace+"/admin", "--from", "pod/"+r.Namespace+"/"+r.pod("front")).CombinedOutput()
		if !strings.Contains(string(out), "server-suggested") {
			return fmt.Sprintf("trace does not name the policy:\n%s", out)
		}
		t.Log(string(out))
		return ""
	})
	if top := r.Aetherctl("top", "services", "--once", "--namespace", r.Namespace); !strings.Contains(top, api) {
		t.Errorf("top does not show the outside host:\n%s", top)
	}
	pooled.check(t, "from before the audit")
	pooledOutside.check(t, "from before the audit")
	for _, f := range flows {
		f.Stop(t)
	}
}
