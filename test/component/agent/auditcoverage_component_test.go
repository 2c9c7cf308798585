//go:build component

package agent_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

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
	"aether.io/aether/internal/process/otlpflag"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/collector"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/wait"
)

// coverageRig audits one EgressPolicy, and exports its telemetry.
type coverageRig struct {
	addressRig
	policy *configv1.EgressPolicy
	otlp   *collector.Collector
}

func TestAuditCoverageAndTelemetry(t *testing.T) {
	dns, c := nameserver.Start(t), newCluster(t)
	r := coverageRig{
		addressRig: addressRig{&rig{node: newNode(t, c), cluster: c, stopServers: c.serve()}, dns},
		policy:     &configv1.EgressPolicy{Spec: configv1.EgressPolicySpec{Mode: configv1.PolicyModeAudit}},
		otlp:       collector.Start(t, collector.Config{}),
	}
	r.policy.Namespace = namespace
	r.client = r.newPod()
	r.config.OTLP = otlpflag.Flags{Enabled: true, Logs: true, Endpoint: fmt.Sprint(r.otlp.Host, ":", r.otlp.Port)}
	c.podStats.Store(true)
	r.startAgent()
	r.startEnvoy()
	r.awaitHealth(t, health.Ready, "")
	c.schedule("client", running(r.client))
	must.NoError(t, r.add(t, "client", r.client, timeout))
	r.edits(t)       // only a narrowing edit shortens the period
	r.removedNode(t) // a removed node leaves a gap
	r.exports(t)     // connections that skip Envoy are exported as Envoy's are
}

func (r coverageRig) auditPorts(ports ...int32) *mesh.Egress {
	r.policy.Spec.Allow = []configv1.EgressRule{{CIDRs: []configv1.CIDR{"0.0.0.0/0"}, Ports: ports}}
	audited := podpolicy.SumEgress([]podpolicy.Policy{podpolicy.Compile(r.policy, "", "")}).Audit
	r.apply(mesh.Policies{EgressAudit: audited})
	return audited
}

func (r coverageRig) report() policyaudit.Report {
	var agent policyaudit.Agent
	agent.Err = r.inspect.Get(r.t.Context(), observe.AuditQuery(namespace), &agent.Record)
	return policyaudit.Input{
		Namespaces: map[string]map[string]string{namespace: nil}, Egress: []*configv1.EgressPolicy{r.policy}, Agents: []policyaudit.Agent{agent},
		Pods: []policyaudit.Pod{{Namespace: namespace, Name: "client", UID: "client", Meshed: true}}, Cluster: suggest.NewCluster(remote.Settings{}),
	}.Report()
}

func (r coverageRig) edits(t *testing.T) {
	applied := time.Now()
	r.auditPorts(3306)
	first := r.report().Period
	r.auditPorts(3306, 5432)
	widened := r.report().Period
	r.auditPorts(3306)
	narrowed := r.report().Period
	if first.From.Before(applied) || !widened.From.Equal(first.From) || narrowed.From.Before(widened.Until) {
		t.Errorf("got the periods %+v, %+v and %+v", first, widened, narrowed)
	}
}

func (r coverageRig) removedNode(t *testing.T) {
	peer := &meshv1.Peer{Ip: "192.0.2.1", Uid: "job", Namespace: namespace, Name: "job", Identity: controlplane.Identity(namespace, "job").String(), Node: "spot"}
	records := []*resource.Resource{must.OrPanic(resource.New("spot", &meshv1.Topology{Zone: "a"})), must.OrPanic(resource.New(peer.GetIp(), peer))}
	r.cluster.edit(func() { r.cluster.elsewhere = records })
	r.await(t, "the agent to learn of the node", func() error {
		return expect(r.cluster.Cache.Verdict(scope.Registry(), resource.NamesOf(records...), 0).IsLive(), true)
	})
	r.cluster.edit(func() { r.cluster.elsewhere = nil })
	wait.Contains(t, "node spot may have run audited pods of namespace shop", func() string { return fmt.Sprint(r.report().Gaps) })
}

func (r coverageRig) exports(t *testing.T) {
	db, site := r.host("db.test"), r.host("site.test")
	r.cluster.accessLogs.Store(true)
	audited := r.auditPorts(3306)
	r.await(t, "the log of an audit", func() error {
		r.greeted(db.IP, 3306)
		r.greeted(db.IP, 5432)
		return errors.Join(r.logged("egress_policy", "allowed", "3306"), r.logged("egress_audit", "denied", "5432"))
	})
	r.apply(mesh.Policies{EgressAudit: audited, Egress: &mesh.Egress{Allow: []mesh.Outside{{Host: db.IP.String() + "/32", Port: 443}}}})
	r.greeted(db.IP, 443)
	r.alive(false, r.dial(site.IP, 25)) // Envoy counts this denial itself
	r.await(t, "the metrics, and the log of a direct connection", func() error {
		const connections = "envoy.aether_pod.connections_total"
		return errors.Join(
			r.logged("egress_policy", "allowed", "443"),
			r.counted("envoy.aether_egress.denied_total", "25"), r.counted("envoy.aether_egress.audited_total", "5432"),
			r.counted(connections, "25"), r.counted(connections, "3306"), r.counted(connections, "443"),
		)
	})
}

func (r coverageRig) logged(field, value, port string) error {
	found := slices.ContainsFunc(r.otlp.Logs(r.t), func(l collector.Log) bool {
		return l.Attributes[field] == value && l.Attributes["destination_port"] == port && l.Attributes["client_address"] == r.client.IP.String()
	})
	return wait.Expect(found, "no entry for port %s has %s: %s", port, field, value)
}

func (r coverageRig) counted(name, port string) error {
	atPort := func(p collector.Point) bool {
		return p.Attributes["destination_port"] == port && p.Attributes["source_pod"] == "client"
	}
	found := slices.ContainsFunc(r.otlp.Metrics(r.t), func(m collector.Metric) bool {
		return m.Name == name && m.Resource["service.name"] == r.config.ClusterName && slices.ContainsFunc(m.Sum.DataPoints, atPort)
	})
	return wait.Expect(found, "%s has no series for port %s", name, port)
}
