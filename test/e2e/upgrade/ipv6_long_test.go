//go:build cluster && long

package upgrade_test

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/network"
	"aether.io/aether/test/compat/fixture"
	"aether.io/aether/test/framework/must"
)

const familyGateway = `---
apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web}
spec: {mode: %s, dedicated: {replicas: 1}, service: %s}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
`

// Version 0.1.0 listens only on IPv4. After an upgrade with default values, shared and
// dedicated proxies serve every family of the cluster.
func TestLongUpgradeEnablesIPv6(t *testing.T) {
	for name, families := range map[string][]network.Family{"dual": {network.IPv4, network.IPv6}, "ipv6": {network.IPv6}} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, build.FirstRelease(), cluster.Config{Nodes: 1, Families: families})
			c.install(c.released)
			nodePorts := map[string]string{"Shared": "30080", "Dedicated": "30081"}
			for mode := range nodePorts {
				ns := strings.ToLower(mode)
				c.kubectl("create", "namespace", ns)
				c.apply(ns, backend+fmt.Sprintf(familyGateway, mode, "{type: ClusterIP}")+fixture.Route("shop", fixture.ValidMatch))
				c.awaitProgrammed(ns)
			}
			c.install(c.current)
			for mode, nodePort := range nodePorts {
				ns := strings.ToLower(mode)
				c.apply(ns, fmt.Sprintf(familyGateway, mode,
					"{type: NodePort, externalTrafficPolicy: Local, ipFamilyPolicy: PreferDualStack, nodePorts: [{port: 80, nodePort: "+nodePort+"}]}"))
				for i, f := range families {
					c.awaitBody(f.NodeAddress(1).String(), nodePort, "/", fmt.Sprintf(`"x-forwarded-for":[%q]`, f.Host))
					address := []string{"get", "--namespace=" + ns, "gateway/web", fmt.Sprintf("--output=jsonpath={.status.addresses[%d].value}", i)}
					c.awaitOutput("", address...) // kubectl fails until the index exists
					c.awaitBody(c.kubectl(address...), "80", "/", "shop.example.com")
				}
				c.awaitProgrammed(ns)
			}
			c.checkMetricsAndWebhook()
		})
	}
}

func (c testCluster) checkMetricsAndWebhook() {
	c.t.Helper()
	for _, component := range []string{"controller", "shared-proxy"} {
		newest := c.kubectl("get", "pods", system, "--selector=app.kubernetes.io/component="+component,
			"--sort-by=.metadata.creationTimestamp", "--output=jsonpath={.items[-1].status.podIPs[-1].ip}")
		c.awaitBody(newest, "8080", "/metrics", "aether_")
	}
	// The CRD schema does not check this spelling of the field, so only the webhook rejects it.
	const invalid = "apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default}\nspec: {proxy: {trace_sample_rate: 7}}"
	c.await("the webhook rejects an invalid object", func() error {
		_, err := c.current.Cluster.Kubectl(c.t.Context(), invalid, "create", "--dry-run=server", "--namespace=shared", "-f", "-")
		if !strings.Contains(fmt.Sprint(err), "spec.proxy.traceSampleRate: must be") {
			return fmt.Errorf("the webhook did not reject an invalid object: %w", err)
		}
		return nil
	})
}

// awaitBody waits until the response to a request for shop.example.com contains text, ignoring
// whitespace.
func (c testCluster) awaitBody(ip, port, path, text string) {
	c.t.Helper()
	req, err := http.NewRequestWithContext(c.t.Context(), http.MethodGet, "http://"+net.JoinHostPort(ip, port)+path, http.NoBody)
	must.NoError(c.t, err)
	req.Host = "shop.example.com"
	client := http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	c.await("a response", func() error {
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err == nil && !strings.Contains(strings.Join(strings.Fields(string(body)), ""), text) {
			return fmt.Errorf("%s answered %s %q, want it to contain %q", req.URL, resp.Status, body, text)
		}
		return err
	})
}
