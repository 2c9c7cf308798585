//go:build cluster

package kubernetes_test

import (
	"context"
	"crypto/x509"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
)

// newestObjects need the experimental channel of v1.7.
const newestObjects = `
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: filtered, namespace: default}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: Same}}
  listeners:
    - {name: open, port: 80, protocol: HTTP}
    - {name: login, port: 81, protocol: HTTP, filters: {requests: [{type: ExtensionRef, extensionRef: {group: example.com, kind: Login, name: a}}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: filtered, namespace: default}
spec:
  parentRef: {name: filtered}
  listeners:
    - {name: login, port: 82, protocol: HTTP, filters: {requests: [{type: ExtensionRef, extensionRef: {group: example.com, kind: Login, name: a}}]}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: private, namespace: default}
spec: {gatewayClassName: coxswain, addresses: [{routability: Cluster}], listeners: [{name: http, port: 80, protocol: HTTP}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: sessions, namespace: default}
spec:
  parentRefs: [{name: filtered}]
  rules:
  - {matches: [{path: {value: /shop/cart}}], sessionPersistence: {cookie: {name: cart, path: /shop}}, backendRefs: [{name: shop, port: 80}]}
  - {matches: [{path: {value: /api}}], sessionPersistence: {type: Header, header: {name: X-Session}}, retry: {attempts: 0}, backendRefs: [{name: shop, port: 80}]}
`

// The newest Gateway API has fields that the linked Go types lack.
func TestNewestGatewayAPI(t *testing.T) {
	t.Parallel()
	const release = "v1.7.1"
	r := newEmptyRig(t, apiserver.Start(t))
	r.applyGatewayAPI(release, "standard")
	r.kubectl("", "create", "namespace", "edge")
	r.shell(`helm install aether-crds charts/crds --namespace aether-system --create-namespace
		kubectl wait --for=condition=Established --timeout=60s customresourcedefinition --all
		helm install aether charts/aether --namespace aether-system --set webhook.enabled=false`)
	pair := keypair.New(t, &x509.Certificate{DNSNames: []string{host}, IsCA: true, BasicConstraintsValid: true}, nil)
	r.kubectl(grantedObjects+"---"+slice(r.backend.Listener.Addr().String())+"---\n"+secret(pair.CertPEM(), pair.KeyPEM(t)), "create", "-f", "-")
	r.startController("--kubeconfig="+r.controllerKubeconfig(), "--release-name=aether", "--gateway-class=coxswain")
	r.startProxy("proxy-1")
	r.waitForField("gatewayclass//coxswain", `{.status.conditions[?(@.type=="SupportedVersion")]['status','message']}`, "True Gateway API "+release)
	r.waitForField("gatewayclass//coxswain", "{.status.supportedFeatures[*].name}", "HTTPRouteRetryCodes")
	request := r.httpsRequest("edge-web-coxswain", pair)
	r.eventually("a response", func(context.Context) bool { return request() == "200 OK" })

	r.applyGatewayAPI(release, "experimental")
	r.kubectl(newestObjects, "create", "-f", "-")
	const accepted = `.conditions[?(@.type=="Accepted")]['status','message']}`
	r.waitForField("gateway/default/filtered", "{.status.listeners[1]"+accepted, "False listener filters are not supported")
	r.waitForField("listenerset/default/filtered", "{.status.listeners[0]"+accepted, "False listener filters are not supported")
	r.waitForField("gateway/default/private", "{.status"+accepted, "False routability is not supported")
	r.waitForField("httproute/default/sessions", "{.status.parents[0]"+accepted, "True")
	headers := func(path string) http.Header {
		port, _ := strconv.Atoi(r.jsonpath("service", namespace, "default-filtered-coxswain", "{.spec.ports[0].targetPort}"))
		resp, err := r.client.Get("http://" + r.at(port) + path)
		if err != nil {
			return nil
		}
		defer resp.Body.Close()
		return resp.Header
	}
	r.eventually("sessions with the given names and path", func(context.Context) bool {
		cookie := headers("/shop/cart").Get("Set-Cookie")
		return strings.HasPrefix(cookie, "cart") && strings.Contains(cookie, "Path=/shop;") && headers("/api").Get("X-Session") != ""
	})
	findings := string(must.Get(analyzeCluster(t, r.server).Output())(t))
	if !strings.Contains(findings, "filters") || strings.Contains(findings, "sessionPersistence") || strings.Contains(findings, "attempts") {
		t.Errorf("want findings about the listener filters, and none about sessions or retries:\n%s", findings)
	}
}
