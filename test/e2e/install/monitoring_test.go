//go:build cluster

package install_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"time"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/monitoring"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/wait"
)

// objects are a dedicated Gateway, and a Service whose port refuses connections.
const objects = `
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: dedicated}
spec: {mode: Dedicated, dedicated: {replicas: 1}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: dedicated}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: dedicated}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: v1
kind: Service
metadata: {name: closed}
spec: {selector: {app: shop}, ports: [{port: 80, targetPort: 81}]}
`

var (
	selectorPattern = regexp.MustCompile(`(\w+)\{release_namespace=[^}]*\}`)
	// These metrics need a mesh of several clusters, or a store for rate limits.
	optionalMetric = regexp.MustCompile(`^aether_registrar_(etcd|cluster)_|^aether_rate_limit_unshared_proxies$`)
)

func (r *rig) checkMonitoring() {
	manifest := must.Get(r.Release.Helm(r.Context(), "get", "manifest", release.Name))(r)
	p := startPrometheus(r, manifest, r.Cluster.Kubeconfig())
	sendRequests := r.deployApplications()
	r.await("all five jobs are scraped, and no alert is pending or firing", func() error {
		alerts, err := p.query("ALERTS")
		// A rate needs a sample from before the next change, of the replica that happens to serve the proxies.
		bothControllers := `count(up{job="aether-controller"} == 1) == 2`
		return errors.Join(err, p.hasData("count(min by (job) (up) == 1) == 5", bothControllers), wait.Expect(len(alerts) == 0, "active: %s", alerts))
	})

	r.Apply(fixture.Route("rejected", fixture.RejectedMatch)) // for the panel of NACKs
	var queries []string
	for _, query := range monitoring.DashboardQueries(r, manifest) {
		queries = append(queries, query)
		queries = append(queries, selectorPattern.FindAllString(query, -1)...) // "or vector(0)" would hide a wrong selector
	}
	r.await("every dashboard query returns data", func() error { return errors.Join(sendRequests(), p.hasData(queries...)) })
	if outages := must.Get(p.query(`ALERTS{severity="critical"}`))(r); len(outages) > 0 {
		r.Errorf("critical alerts are active while traffic flows: %s", outages)
	}

	r.System("scale", "deployment/coxswain-shared-proxy", "--replicas=0")
	r.System("delete", "daemonset/aether-agent")
	r.await("alerts report the stopped proxies and agents", func() error {
		return p.hasData(`ALERTS{alertname="AetherNoProxyServing", alertstate="firing"}`,
			`ALERTS{alertname="AetherAgentsDown"}`, `ALERTS{alertname="AetherNodeWithoutAgent"}`)
	})
	r.checkRules(p, monitoring.Rules(r, manifest))
}

// checkRules checks that each rule evaluates, and that its metrics were scraped at some time.
func (r *rig) checkRules(p prometheus, rules []monitoring.Rule) {
	for _, rule := range rules {
		_, err := p.query(rule.Expr)
		for _, selector := range selectorPattern.FindAllStringSubmatch(rule.Expr, -1) {
			if metric := selector[1]; !optionalMetric.MatchString(metric) {
				err = errors.Join(err, p.hasData("count_over_time("+metric+"[1h])"))
			}
		}
		if err != nil {
			r.Errorf("%s: %v", rule.Alert, err)
		}
	}
}

// deployApplications returns a function that sends a successful and a failing request through a Gateway, and a
// request between two pods of the mesh.
func (r *rig) deployApplications() func() error {
	r.Apply(objects)
	r.Deploy(pods.App{Name: "shop", Node: "node-1"})
	r.Gateway("web", "shop.example.com", "shop")
	r.Gateway("web", "closed.example.com", "closed")
	meshed := r.NewNamespaceNamed("meshed")
	r.Kubectl("label", "namespace", meshed.Namespace, "aether.io/managed=true")
	meshed.Deploy(pods.App{Name: "client", Node: "node-1"}, pods.App{Name: "server", Node: "node-1"})
	address := r.Address("web")
	return func() error {
		_, err := r.Cluster.Kubectl(r.Context(), "", "exec", "--namespace=meshed", "deployment/client", "--", "probe", "get", "http://server")
		return errors.Join(err,
			get(r.Context(), address, "shop.example.com", http.StatusOK),
			get(r.Context(), address, "closed.example.com", http.StatusServiceUnavailable))
	}
}

func get(ctx context.Context, address, host string, want int) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, http.NoBody)
	if err != nil {
		return err
	}
	request.Host = host
	response, err := (&http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}).Do(request)
	if err != nil {
		return fmt.Errorf("%s: %w", host, err)
	}
	defer response.Body.Close()
	return wait.Expect(response.StatusCode == want, "%s: got %s, want %d", host, response.Status, want)
}

// await lets the test continue after a timeout, so that one run reports all faults. The timeout exceeds the
// proxies' drain and the 2 minutes of AetherNoProxyServing, but not the rate interval of the dashboard's queries.
func (r *rig) await(what string, check func() error) {
	r.Helper()
	r.Log("waiting until", what)
	ctx, cancel := context.WithTimeout(r.Context(), 270*time.Second)
	defer cancel()
	if err := wait.Poll(ctx, func(context.Context) error { return check() }); err != nil {
		r.Errorf("%s: %v", what, err)
	}
}
