//go:build cluster

package chart_test

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
)

func TestPodsLongHostPortsReachOneGateway(t *testing.T) {
	const otherHost = "other.example.com"
	r, address := serving(t)
	r.Kubectl("patch", "gateway", "web", "--type=json", `--patch=[{"op": "add", "path": "/spec/listeners/-", "value": {"name": "second", "protocol": "HTTP", "port": 443}}]`)
	r.Backend("other")
	r.Gateway("other", otherHost, "other")
	otherAddress := r.Address("other")

	r.Cleanup(func() { settled(r) })
	r.RestoreAfter()
	must.NoError(t, r.Install(t.Context(), release.Name, chart(r), "--set", "sharedProxy.hostPorts.enabled=true,sharedProxy.hostPorts.gateway="+r.Namespace+"/web"))
	r.WaitForRollout("aether-controller", "controller")
	r.System("rollout", "status", "daemonset/coxswain-shared-proxy", "--timeout="+pods.Timeout.String())

	nodes := strings.Fields(r.System("get", "pods", "--selector=app.kubernetes.io/component=shared-proxy,controller-revision-hash", "--output=jsonpath={.items[*].status.hostIP}"))
	if len(nodes) < 2 {
		t.Fatalf("the proxies run on %v, want every node", nodes)
	}
	for _, node := range nodes {
		for _, port := range []string{"80", "443"} {
			awaitHTTPStatus(r, net.JoinHostPort(node, port), host, http.StatusOK)
			awaitHTTPStatus(r, net.JoinHostPort(node, port), otherHost, http.StatusNotFound)
		}
	}
	awaitHTTPStatus(r, address, host, http.StatusOK)
	awaitHTTPStatus(r, otherAddress, otherHost, http.StatusOK)
	r.Eventually(func(ctx context.Context) string {
		out, err := r.AetherctlCommand(ctx, "check").CombinedOutput()
		if err != nil {
			return fmt.Sprintf("aetherctl check: %v\n%s", err, out)
		}
		return ""
	})
}

func awaitHTTPStatus(r *pods.Rig, address, hostname string, want int) {
	r.Helper()
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DisableKeepAlives: true}}
	r.Eventually(func(ctx context.Context) string {
		req := must.Get(http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, http.NoBody))(r)
		req.Host = hostname
		resp, err := client.Do(req)
		if err != nil {
			return err.Error()
		}
		defer resp.Body.Close()
		if resp.StatusCode != want {
			return fmt.Sprintf("%s at %s answers %d, want %d", hostname, address, resp.StatusCode, want)
		}
		return ""
	})
}
