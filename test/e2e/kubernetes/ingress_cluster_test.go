//go:build cluster

package kubernetes_test

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/framework/audit"
	"aether.io/aether/test/framework/must"
)

// ingress returns an Ingress for the host NAME.example.com. class is a field of its spec, or empty.
func ingress(name, annotations, class string) string {
	return fmt.Sprintf(`
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %s, namespace: default, annotations: {%s}}
spec:
  %s
  rules: [{host: %[1]s.example.com, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: shop, port: {name: http}}}}]}}]`, name, annotations, class)
}

// The chart creates the class and its Gateway, and the controller runs with the chart's permissions for one namespace.
func TestIngressesAreServedAndGetAddressesAndEvents(t *testing.T) {
	r := newRig(t)
	r.kubectl("", "create", "namespace", namespace)
	// The Ingress without a class comes first, because the API server would give it the default class.
	r.kubectl(ingress("none", "", "")+ingress("field", "", "ingressClassName: aether")+ingress("annotation", "kubernetes.io/ingress.class: aether", "")+
		ingress("other", "", "ingressClassName: other"), "create", "-f", "-")
	values := []string{"webhook.enabled=false", "watchNamespaces={default}", "ingress.enabled=true", "ingress.default=true", "ingress.dialect=IngressNginx"}
	r.install(namespace, append(values, "ingress.publishStatus=false")...)
	r.kubectl(r.ingressBackend(), "create", "-f", "-")
	certificate := func() string {
		return r.jsonpath("secret", namespace, "aether-ingress-self-signed", `{.data.tls\.crt}`)
	}
	generated := certificate()
	r.startController(append(r.chartFlags(), "--watch-namespaces=default", "--gateway-class=coxswain")...)
	r.startProxy("proxy-1")

	const service, address = namespace + "-aether-ingress-coxswain", "192.0.2.1"
	r.waitForField("service/"+namespace+"/"+service, "{.spec.ports[*].port}", "80 443")
	r.kubectl("", "patch", "service", "-n", namespace, service, "--subresource=status", "--type=merge", "-p", `{"status":{"loadBalancer":{"ingress":[{"ip":"`+address+`"}]}}}`)
	r.waitForField("gateway/"+namespace+"/aether-ingress", "{.status.addresses[0].value}", address)
	port := must.Get(strconv.Atoi(r.jsonpath("service", namespace, service, "{.spec.ports[?(@.port==80)].targetPort}")))(t)
	answers := func(name string, want int) {
		t.Helper()
		r.eventually(fmt.Sprintf("Ingress %s answers %d", name, want), func(ctx context.Context) bool { return r.get(ctx, port, name+".example.com") == want })
	}
	served := []string{"none", "field", "annotation"}
	for _, name := range served {
		answers(name, http.StatusOK)
	}
	answers("other", http.StatusNotFound)

	// These edits do not change the generation.
	const unknown, invalid = "nginx.ingress.kubernetes.io/no-such-setting", "nginx.ingress.kubernetes.io/whitelist-source-range"
	r.kubectl("", "annotate", "ingress", "field", unknown+"=1")
	r.waitForWarning("field", "SettingIgnored metadata.annotations["+unknown+"]: ")
	r.kubectl("", "annotate", "ingress", "field", invalid+"=nowhere")
	r.waitForWarning("field", "UnsupportedSetting metadata.annotations["+invalid+"]: ")
	answers("field", http.StatusServiceUnavailable)
	for _, w := range must.Get(audit.Since(r.server.AuditLog, 0))(t) {
		if w.Program() == controllerProgram && strings.Contains(w.String(), "ingresses") {
			t.Errorf("%s, although publishStatus is false", w)
		}
	}

	r.install(namespace, values...)
	const published = "{.status.loadBalancer.ingress[*].ip}"
	for _, name := range served {
		r.waitForField("ingress/default/"+name, published, address)
	}
	if got := r.jsonpath("ingress", "default", "other", published); got != "" {
		t.Errorf("an Ingress of another class has the address %s", got)
	}
	if generated == "" || certificate() != generated {
		t.Error("the upgrade replaced the default certificate")
	}

	r.kubectl("", "delete", "ingressparameters", "-n", namespace, "aether-ingress")
	r.waitForWarning("annotation", "InvalidIngressClass ")
	if got := r.jsonpath("ingress", "default", "annotation", published); got != address {
		t.Errorf("the address is %q after the class became invalid", got)
	}
}

// ingressBackend returns the proxy's pod, and the Service shop with the rig's backend as its endpoint.
func (r *rig) ingressBackend() string {
	ip, port, _ := strings.Cut(r.backend.Listener.Addr().String(), ":")
	return fmt.Sprintf(`
---
{apiVersion: v1, kind: Pod, metadata: {name: proxy-1, namespace: aether-system}, spec: {serviceAccountName: coxswain-shared-proxy, containers: [{name: c, image: i}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: shop, namespace: default}, spec: {ports: [{name: http, port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: shop, namespace: default, labels: {kubernetes.io/service-name: shop}}
addressType: IPv4
endpoints: [{addresses: [%s]}]
ports: [{name: http, port: %s}]`, ip, port)
}

// waitForWarning waits for an Event about an Ingress whose reason and message, joined by a space, contain want.
func (r *rig) waitForWarning(name, want string) {
	r.Helper()
	r.eventually(fmt.Sprintf("an Event %q about Ingress %s", want, name), func(ctx context.Context) bool {
		out, err := r.server.Kubectl(ctx, "", "get", "events", "-n", "default", "--field-selector=type=Warning,involvedObject.kind=Ingress,involvedObject.name="+name,
			"-o", `jsonpath={range .items[*]}{.reason} {.message}{"\n"}{end}`)
		return err == nil && strings.Contains(out, want)
	})
}
