//go:build component && long

package standalone_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

const ingressGateway = `
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: coxswain}, spec: {controllerName: config.aether.io/gateway-controller}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web}
spec:
  gatewayClassName: coxswain
  allowedListeners: {namespaces: {from: All}}
  listeners:
  - {name: http, protocol: HTTP, port: 8080}
  - {name: https, protocol: HTTPS, port: 8443, tls: {certificateRefs: [{name: host-0}]}}
---
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: web}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: default, name: web}
---
{apiVersion: config.aether.io/v1, kind: IngressParameters, metadata: {name: web}, spec: {gatewayRef: {name: web}}}
---
{apiVersion: v1, kind: Service, metadata: {name: app}, spec: {ports: [{name: web, port: 80}]}}
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: app, labels: {kubernetes.io/service-name: app}}
addressType: IPv4
ports: [{name: web, port: %d}]
endpoints: [{addresses: [127.0.0.1]}]
`

// numberedIngress returns an Ingress for host-N.test, with its Secret if it has a CA.
func numberedIngress(t *testing.T, n int, ca *keypair.Pair) string {
	t.Helper()
	name := fmt.Sprint("host-", n)
	secret, hosts := "", ""
	if ca != nil {
		pair := keypair.New(t, &x509.Certificate{DNSNames: []string{name + ".test"}}, ca)
		secret = fmt.Sprintf("---\n{apiVersion: v1, kind: Secret, metadata: {name: %s}, type: kubernetes.io/tls, stringData: {tls.crt: %q, tls.key: %q}}\n", name, pair.CertPEM(), pair.KeyPEM(t))
		hosts = fmt.Sprintf("{hosts: [%[1]s.test], secretName: %[1]s}", name)
	}
	return secret + fmt.Sprintf(`---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %[1]s}
spec:
  ingressClassName: web
  tls: [%[2]s]
  rules: [{host: %[1]s.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: app, port: {number: 80}}}}]}}]
`, name, hosts)
}

// Envoy keeps a copy of the listener for each new certificate, and its configuration already fills most of its heap.
func TestLongNewCertificatesWaitForFreeMemory(t *testing.T) {
	const withTLS, added, mostOfTheHeap = 250, 15, 60 << 20
	backend := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	defer backend.Close()
	ca, dir := keypair.Authority(t, "ingresses", nil), t.TempDir()
	var text strings.Builder
	fmt.Fprintf(&text, ingressGateway, netip.MustParseAddrPort(backend.Listener.Addr().String()).Port())
	for n := range withTLS {
		text.WriteString(numberedIngress(t, n, ca))
	}
	must.NoError(t, os.WriteFile(filepath.Join(dir, "all.yaml"), []byte(text.String()), 0o600))
	offset := must.Get(freeport.Offset(8080, 8443))(t)
	in := must.Get(instance.Start(t.Context(), instance.Config{
		Aetherctl: programs.Path(t, "aetherctl"), Envoy: programs.Envoy(t), Dir: dir, StateDir: filepath.Join(t.TempDir(), "state"), Offset: offset,
		Args: []string{"--envoy-memory-limit=128Mi", "--drain=600s"},
	}))(t)
	defer func() { must.NoError(t, in.Stop()) }()

	admin := envoyadmin.New(in.State.AdminSocket())
	defer admin.Close()
	hosts := withTLS
	for heap := int64(0); heap < mostOfTheHeap; {
		text.Reset()
		for range 50 {
			text.WriteString(numberedIngress(t, hosts, nil))
			hosts++
		}
		entry := must.Get(in.Apply(t.Context(), fmt.Sprint(hosts, ".yaml"), text.String()))(t)
		if entry.State != propagation.Live {
			t.Fatalf("with %d hosts: %s", hosts, entry)
		}
		var err error
		heap, _, err = admin.Heap(t.Context())
		must.NoError(t, err)
	}

	get := func(n int) error {
		config := &tls.Config{RootCAs: ca.Pool(), ServerName: fmt.Sprintf("host-%d.test", n)}
		q := must.Get(http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprint("https://127.0.0.1:", 8443+offset), nil))(t)
		q.Host = config.ServerName
		resp, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(q)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		return wait.Expect(resp.StatusCode == http.StatusOK, "got %s", resp.Status)
	}
	for n := hosts; n < hosts+added; n++ {
		entry := must.Get(in.Apply(t.Context(), fmt.Sprint(n, "-tls.yaml"), numberedIngress(t, n, ca)))(t)
		t.Log(entry)
		if err := get(1); err != nil {
			t.Fatalf("an earlier host fails after %d new certificates: %v", n-hosts+1, err)
		}
		if entry.State == propagation.Live {
			must.NoError(t, get(n))
		} else if n == hosts {
			t.Error("the first certificate waits, although its copy fits")
		}
	}
}
