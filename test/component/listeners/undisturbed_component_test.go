//go:build component

package listeners_test

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/dataplane"
	"aether.io/aether/test/framework/must"
)

const (
	allowSets = "  allowedListeners: {namespaces: {from: All}}\n"

	ingressClass = `apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: {name: nginx}
spec:
  controller: config.aether.io/ingress-controller
  parameters: {apiGroup: config.aether.io, kind: IngressParameters, scope: Namespace, namespace: infra, name: nginx}
---
apiVersion: config.aether.io/v1
kind: IngressParameters
metadata: {name: nginx, namespace: infra}
spec: {gatewayRef: {name: web}, dialect: IngressNginx}`

	denyLoopback = `apiVersion: config.aether.io/v1
kind: AuthPolicy
metadata: {name: deny, namespace: infra}
spec:
  targetRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: web}]
  clientIP: {deny: [127.0.0.0/8]}`
)

// tlsIngress returns an Ingress for <name>.example, and its certificate.
func tlsIngress(t *testing.T, root *pair, name, annotations string) string {
	t.Helper()
	return issue(t, root, name+".example").secret("infra", name) + fmt.Sprintf(`---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: %[1]s, namespace: infra, annotations: {%[2]s}}
spec:
  ingressClassName: nginx
  tls: [{hosts: [%[1]s.example], secretName: %[1]s}]
  rules: [{host: %[1]s.example, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]
`, name, annotations)
}

// tlsSet returns a ListenerSet for <name>.example, its certificate and its route.
func tlsSet(t *testing.T, root *pair, name string) string {
	t.Helper()
	return issue(t, root, name+".example").secret("infra", name) + fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: ListenerSet
metadata: {name: %[1]s, namespace: infra}
spec:
  parentRef: {name: web}
  listeners: [{name: https, port: 443, protocol: HTTPS, hostname: %[1]s.example, tls: {certificateRefs: [{name: %[1]s}]}}]
---
`, name) + route("infra", name, "kind: ListenerSet, name: "+name, "", "a")
}

// startWithoutDrainTime starts an Envoy that closes the connections of a replaced filter chain at once.
func startWithoutDrainTime(t *testing.T) *rig {
	t.Helper()
	return startPlane(t, "127.0.0.1", dataplane.Config{Args: []string{"--drain-time-s", "0"}}, 80, 443)
}

// hold opens one HTTP/1 connection, with TLS if root is set. The result sends a request on it, like [quicClient.get].
func (w *rig) hold(root *pair, host string) func() string {
	port, config := uint32(80), (*tls.Config)(nil)
	if root != nil {
		port, config = 443, &tls.Config{RootCAs: root.Pool(), ServerName: host}
	}
	w.eventually(host+" is served", "a", func() (string, error) {
		got, _, err := get(w.client(port, config.Clone()), host)
		return got, err
	})
	conn := must.Get(net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port+w.offset)))(w.t)
	if root != nil {
		conn = tls.Client(conn, config)
	}
	w.t.Cleanup(func() { _ = conn.Close() })
	in := bufio.NewReader(conn)
	request := func() string {
		_ = conn.SetDeadline(time.Now().Add(waitTimeout))
		_, _ = fmt.Fprintf(conn, "GET / HTTP/1.1\r\nHost: %s\r\n\r\n", host)
		resp, err := http.ReadResponse(in, nil)
		if err != nil {
			return refused
		}
		defer resp.Body.Close()
		return answerOf(resp)
	}
	request()
	return request
}

// holdAll opens a connection of each protocol to each kind of filter chain.
func (w *rig) holdAll(root *pair, when string, into map[string]func() string) {
	for _, host := range []string{"own.example", "x.wild.example"} {
		into["HTTP to "+host+when] = w.hold(nil, host)
	}
	for _, host := range []string{"own.example", "x.wild.example", "ingress.example", "set.example"} {
		into["HTTPS to "+host+when] = w.hold(root, host)
		quic := w.dialQUIC(443, &tls.Config{RootCAs: root.Pool(), ServerName: host})
		into["HTTP/3 to "+host+when] = func() string { return quic.get(host) }
	}
}

func manyHosts() (routes []string) {
	for i := range 13 {
		var hosts []string
		for j := range 16 {
			hosts = append(hosts, fmt.Sprintf("h%d-%d.example", i, j))
		}
		routes = append(routes, route("infra", fmt.Sprintf("many%d", i), "name: web", strings.Join(hosts, ", "), "a"))
	}
	return routes
}

func TestChangesToOtherHostsKeepConnectionsOpenAndCurrent(t *testing.T) {
	t.Parallel()
	w, root := startWithoutDrainTime(t), issue(t, nil)
	web := func(more string) string {
		return gateway(allowSets, "  - {name: http, port: 80, protocol: HTTP}\n"+
			"  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: own}"+more+"]}}\n")
	}
	w.apply(class, ingressClass, parameters("Auto", fmt.Sprintf(http3On, "")), web(""), serve(t, "a"),
		issue(t, root, "own.example", "*.wild.example").secret("infra", "own"),
		route("infra", "own", "name: web", `own.example, second.example, "*.wild.example"`, "a"),
		tlsIngress(t, root, "ingress", ""), tlsSet(t, root, "set"))
	held := map[string]func() string{}
	w.holdAll(root, "", held)
	expect := func(after, want string) {
		t.Helper()
		for name, request := range held {
			w.eventually(name+" after "+after, want, func() (string, error) { return request(), nil })
		}
	}
	expectCurrent := func(after string) {
		t.Helper()
		expect(after, "a")
		w.apply(denyLoopback)
		expect(after+" and a policy", "403")
		w.remove(object.Key{Kind: object.AuthPolicy, Namespace: "infra", Name: "deny"})
		expect(after+" and the policy's removal", "a")
	}

	w.apply(tlsIngress(t, root, "ingress2", "nginx.ingress.kubernetes.io/limit-rps: '99', nginx.ingress.kubernetes.io/enable-cors: 'true'"))
	w.hold(root, "ingress2.example")
	expect("a new Ingress", "a")
	w.apply(tlsSet(t, root, "set2"))
	w.hold(root, "set2.example")
	expect("a new ListenerSet", "a")
	w.apply(issue(t, root, "second.example").secret("infra", "second"), web(", {name: second}"))
	w.hold(root, "second.example")
	expect("the listener's second certificate", "a")

	w.apply(manyHosts()...)
	w.holdAll(root, " among many", held)
	expectCurrent("the 201st host")
	w.remove(object.Key{Kind: object.HTTPRoute, Namespace: "infra", Name: "many0"})
	expectCurrent("the return to fewer hosts")

	w.apply(web(""))
	w.remove(object.Key{Kind: object.Ingress, Namespace: "infra", Name: "ingress2"})
	w.remove(object.Key{Kind: object.ListenerSet, Namespace: "infra", Name: "set2"})
	expectCurrent("the removal of certificates")

	// The Gateway's own settings apply to a connection for its lifetime, so they must end it.
	w.apply(parameters("Auto", fmt.Sprintf(http3On, ", trustedHops: 1")))
	expect("a change of client settings", refused)
	w.holdAll(root, "", held)
}

func TestListenerSetsServeWithoutAnyOtherHTTPListener(t *testing.T) {
	t.Parallel()
	w, root := startWithoutDrainTime(t), issue(t, nil)
	w.apply(class, parameters("Auto", ""), gateway(allowSets, "  - {name: tcp, port: 80, protocol: TCP}\n"), serve(t, "a"))
	for range 2 { // the second round starts a new subscription to the scopes
		w.apply(tlsSet(t, root, "one"))
		one := w.hold(root, "one.example")
		w.apply(tlsSet(t, root, "two"))
		two := w.hold(root, "two.example")
		w.remove(object.Key{Kind: object.ListenerSet, Namespace: "infra", Name: "one"})
		w.eventually("only the removed host closes", refused+" a", func() (string, error) { return one() + " " + two(), nil })
		w.remove(object.Key{Kind: object.ListenerSet, Namespace: "infra", Name: "two"})
		w.eventually("the last host closes", refused, func() (string, error) { return two(), nil })
	}
}

func TestAListenersOtherCertificatesKeepConnectionsOpen(t *testing.T) {
	t.Parallel()
	w, root := startWithoutDrainTime(t), issue(t, nil)
	web := func(secrets ...string) string {
		refs := strings.Join(secrets, "}, {name: ")
		return gateway(allowSets, "  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: "+refs+"}]}}\n")
	}
	secret := func(name string, hosts ...string) string { return issue(t, root, hosts...).secret("infra", name) }
	w.apply(class, parameters("Auto", fmt.Sprintf(http3On, "")), serve(t, "a"), route("infra", "all", "name: web", "", "a"),
		web("late", "one", "two"), secret("one", "one.example", "shared.example"), secret("two", "two.example", "moved.example"))
	held := map[string]func() string{}
	hold := func(host string) {
		held["HTTPS to "+host] = w.hold(root, host)
		quic := w.dialQUIC(443, &tls.Config{RootCAs: root.Pool(), ServerName: host})
		held["HTTP/3 to "+host] = func() string { return quic.get(host) }
	}
	hold("one.example")
	hold("two.example")
	steps := []struct {
		change, newHost string
		objects         []string
	}{
		{"a late first certificate", "late.example", []string{secret("late", "late.example")}},
		{"a renewal with another name", "more.example", []string{secret("two", "two.example", "moved.example", "more.example")}},
		{"an overlapping first certificate", "new.example", []string{secret("new", "shared.example", "new.example"), web("new", "late", "one", "two")}},
		{"a wildcard", "any.example", []string{secret("wild", "*.example"), web("new", "late", "one", "two", "wild")}},
		{"a move to a ListenerSet", "last.test", []string{tlsSet(t, root, "moved"), secret("last", "last.test"), web("last", "new", "late", "one", "two", "wild")}},
	}
	for _, step := range steps {
		w.apply(step.objects...)
		hold(step.newHost)
		for name, request := range held {
			if got := request(); got != "a" {
				t.Fatalf("%s after %s: got %s", name, step.change, got)
			}
		}
	}
}

func TestAPeerThatLosesTrustLosesItsConnections(t *testing.T) {
	t.Parallel()
	w := startWithoutDrainTime(t)
	trust := func(cidr string) string {
		return parameters("Auto", ", clients: {proxyProtocol: {mode: Accept, trustedCIDRs: ["+cidr+"]}}")
	}
	w.apply(class, trust("127.0.0.1/32"), gateway("", "  - {name: http, port: 80, protocol: HTTP}\n"), serve(t, "a"), route("infra", "all", "name: web", "", "a"))
	request := w.hold(nil, "a.example")
	w.apply(trust("127.0.0.2/32"))
	w.eventually("the connection closes", refused, func() (string, error) { return request(), nil })
}

// answerOf returns the body of a successful response, and the status of any other.
func answerOf(resp *http.Response) string {
	body, _ := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return strconv.Itoa(resp.StatusCode)
	}
	return string(body)
}
