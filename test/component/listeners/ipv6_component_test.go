//go:build component

package listeners_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/echo"
)

// familyGateway trusts the PROXY header only from IPv4 loopback peers.
const familyGateway = `apiVersion: config.aether.io/v1
kind: GatewayParameters
metadata: {name: web, namespace: infra}
spec: {routeScopes: %s, clients: {proxyProtocol: {mode: Accept, trustedCIDRs: [127.0.0.0/8]}}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: infra}
spec:
  gatewayClassName: coxswain
  infrastructure: {parametersRef: {group: config.aether.io, kind: GatewayParameters, name: web}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
`

// forwardedFor sends a request to port 80 of ip, after an optional PROXY header. It returns the
// X-Forwarded-For header that the backend received.
func (w *rig) forwardedFor(ip, proxyHeader string) func() (string, error) {
	return func() (string, error) {
		address := net.JoinHostPort(ip, fmt.Sprint(80+w.offset))
		conn, err := net.Dial("tcp", address)
		if err != nil {
			return "", err
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(waitTimeout))
		fmt.Fprintf(conn, "%sGET / HTTP/1.1\r\nHost: %s\r\n\r\n", proxyHeader, address)
		resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
		if err != nil {
			return "", err
		}
		return resp.Header.Get("X-Received-Forwarded-For"), nil
	}
}

func TestBindAddressSelectsIPFamilies(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		address    string
		dualStack  bool
		ipv4, ipv6 string
	}{
		"an IPv4 pod":                       {"0.0.0.0", false, "127.0.0.1", "an error"},
		"a specific address is not widened": {"::1", true, "an error", "::1"},
	} {
		t.Run(name, func(t *testing.T) {
			w := startOn(t, tt.address, tt.dualStack, 80)
			w.apply(class, fmt.Sprintf(familyGateway, "Single"), serve(t, "shop"), route("infra", "shop", "name: web", "", "shop"))
			for range 2 { // in the second round, the port is certain to be bound
				w.eventually("over IPv4", tt.ipv4, w.forwardedFor("127.0.0.1", ""))
				w.eventually("over IPv6", tt.ipv6, w.forwardedFor("::1", ""))
			}
		})
	}
}

func TestDualStackListenerKeepsClientAddressesPlain(t *testing.T) {
	t.Parallel()
	const header = "PROXY TCP4 192.0.2.9 192.0.2.1 1234 80\r\n"
	w := startOn(t, "0.0.0.0", true, 80)
	const logging = "{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {name: default, namespace: aether-system}, spec: {proxy: {accessLogsEnabled: true}}}"
	w.apply(class, logging, serve(t, "shop"), route("infra", "shop", "name: web", "", "shop"))
	for _, scopes := range []string{"Single", "PerHost"} { // the second mode updates the listener
		w.apply(fmt.Sprintf(familyGateway, scopes))
		w.eventually("an IPv4 client", "127.0.0.1", w.forwardedFor("127.0.0.1", ""))
		w.eventually("an IPv6 client", "::1", w.forwardedFor("::1", ""))
		w.eventually("a trusted IPv4 peer", "192.0.2.9", w.forwardedFor("127.0.0.1", header))
		w.eventually("an untrusted IPv6 peer", "::1", w.forwardedFor("::1", header))
	}
	w.eventually("the access log has the IPv4 address", "true", func() (string, error) {
		_, _ = w.forwardedFor("127.0.0.1", "")() // Envoy flushes the log early once its buffer fills
		text, err := os.ReadFile(w.accessLog)
		return fmt.Sprint(strings.Contains(string(text), `"client_address":"127.0.0.1"`)), err
	})
}

func TestDualStackBackendGetsRequestsOnItsPrimaryFamily(t *testing.T) {
	t.Parallel()
	w := start(t, 80)
	manifests := []string{
		class, fmt.Sprintf(familyGateway, "Single"), route("infra", "shop", "name: web", "", "shop"),
		"{apiVersion: v1, kind: Service, metadata: {name: shop, namespace: infra}, spec: {ipFamilyPolicy: RequireDualStack, ipFamilies: [IPv6, IPv4], ports: [{port: 80}]}}",
	}
	for family, ip := range map[string]string{"IPv4": "127.0.0.1", "IPv6": "::1"} {
		backend, err := echo.Start(t.Context(), echo.Config{Name: family, Address: ip})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(backend.Close)
		manifests = append(manifests, fmt.Sprintf(`apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: %s, namespace: infra, labels: {kubernetes.io/service-name: shop}}
addressType: %s
ports: [{port: %d}]
endpoints: [{addresses: [%q]}]`, strings.ToLower(family), family, backend.Port, ip))
	}
	w.apply(manifests...)
	client := w.client(80, nil)
	answeredBy := func() (string, error) {
		_, header, err := get(client, "shop.example.com")
		return header.Get(echo.BackendHeader), err
	}
	w.eventually("the first request", "IPv6", answeredBy)
	for range 20 {
		if got, err := answeredBy(); got != "IPv6" {
			t.Fatalf("answered by %q, %v", got, err)
		}
	}
}
