package cli

import (
	"fmt"
	"strings"
	"testing"
)

func TestTraceKnowsPlaintextPorts(t *testing.T) {
	const manifests = `
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {aether.io/managed: "true", aether.io/default-access: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: old}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: old}, spec: {containers: [{name: a}]}, status: {podIPs: [{ip: 10.1.0.1}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {containers: [{name: a}]}, status: {podIP: 10.2.0.1}}
---
apiVersion: config.aether.io/v1
kind: AccessPolicy
metadata: {name: a, namespace: shop}
spec:
  podSelector: {}
  rules: [{action: Deny, ports: [83]}]
  plaintextPorts: [{port: 80}, {port: 81, cidrs: [10.1.0.0/16]}, {port: 82, cidrs: [10.9.0.0/16]}, {port: 83}]
`
	for _, c := range []struct {
		from         string
		port, status int
		want         string
	}{
		{"pod/old/a", 80, 0, "plaintextPorts[0] allows the call without an identity"},
		{"pod/old/a", 81, 0, "plaintextPorts[1] allows the call without an identity"},
		{"pod/old/a", 82, 1, "does not list the caller's address"},
		{"pod/old/a", 83, 1, "opens nothing"},
		{"pod/old/a", 84, 1, "refuses plaintext"},
		{"sa/old/b", 81, 1, "only from its cidrs"},
		{"sa/shop/b", 80, 0, "plaintextPorts[0] allows the call"},
		{"sa/shop/b", 81, 1, "the default is deny"},
	} {
		out, status, err := execute(t, manifests, "trace", fmt.Sprint("tcp://10.2.0.1:", c.port), "--from", c.from, "--fail-on", "denied", "-")
		if status != c.status || !strings.Contains(out, c.want) {
			t.Errorf("%+v: exit status %d, %v:\n%s", c, status, err, out)
		}
	}
}

func TestAnalyzeClusterReportsCallersThatAPolicyCutsOff(t *testing.T) {
	const policy = `{"apiVersion":"config.aether.io/v1","kind":"AccessPolicy","metadata":{"name":%[1]q,"namespace":"shop"},"spec":{"podSelector":{"matchLabels":{"app":%[1]q}}}}`
	lists := map[string][]string{
		"/api/v1/namespaces": {`{"metadata":{"name":"shop","labels":{"aether.io/managed":"true"}}}`},
		"/api/v1/services":   {`{"metadata":{"name":"web","namespace":"shop"},"spec":{"selector":{"app":"web"},"ports":[{"port":443,"targetPort":"tls"}]}}`},
		"/api/v1/pods": {`{"metadata":{"namespace":"shop","name":"web","labels":{"app":"web"},"annotations":{"prometheus.io/scrape":"true","prometheus.io/port":"81"}},
			"spec":{"containers":[{"ports":[{"name":"tls","containerPort":9443}]}]}}`},
		"/apis/config.aether.io/v1/accesspolicies": {fmt.Sprintf(policy, "web"), fmt.Sprintf(policy, "typo")},
		"/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations": {
			`{"metadata":{"name":"hook"},"webhooks":[{"clientConfig":{"service":{"namespace":"shop","name":"web"}}}]}`,
		},
	}
	out, _, err := execute(t, "", "analyze", "-A", "--otel-enabled=false", "--kubeconfig", apiServer(t, lists))
	for _, want := range []string{
		"port 9443, which MutatingWebhookConfiguration/hook", "port 81, which Pod/shop/web",
		"warning AET3236: AccessPolicy/shop/typo", "info AET0007: ServiceMonitor: cannot be listed",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("output lacks %q: %v\n%s", want, err, out)
		}
	}
}
