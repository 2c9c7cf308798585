//go:build component

package agent_test

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/test/framework/controlplane"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/nameserver"
	"aether.io/aether/test/framework/netns"
)

// scenario is generated traffic, with policies that allow a part of it.
type scenario struct {
	*rand.Rand
	t      *testing.T
	calls  map[string]func() (string, error) // by auditKey; each returns what the server has seen
	about  map[string]string                 // describes calls for a failure
	access *configv1.AccessPolicy            // selects the pod "web"
	egress *configv1.EgressPolicy            // selects the pod "client"
}

func newScenario(t *testing.T, seed uint64) *scenario {
	selector := func(app configv1.LabelValue) configv1.PodSelector {
		return configv1.PodSelector{MatchLabels: map[string]configv1.LabelValue{"app": app}}
	}
	meta := metav1.ObjectMeta{Namespace: namespace, Name: "generated", CreationTimestamp: metav1.Now()}
	status := configv1.AccessPolicyStatus{Conditions: []metav1.Condition{
		{Type: configv1.AccessPolicyAccepted, Status: metav1.ConditionTrue}, {Type: configv1.AccessPolicyApplied, Status: metav1.ConditionTrue},
	}}
	return &scenario{
		Rand: rand.New(rand.NewPCG(seed, 0)), t: t, calls: map[string]func() (string, error){}, about: map[string]string{},
		access: &configv1.AccessPolicy{ObjectMeta: meta, Status: status, Spec: configv1.AccessPolicySpec{PodSelector: selector("web"), Mode: configv1.PolicyModeAudit}},
		egress: &configv1.EgressPolicy{ObjectMeta: meta, Status: status, Spec: configv1.EgressPolicySpec{PodSelector: selector("client"), Mode: configv1.PolicyModeAudit}},
	}
}

// auditKey identifies a call by the caller or the outside address, the port, and for a request its method and path.
func auditKey(peer string, port uint16, request ...string) string {
	return strings.TrimSpace(fmt.Sprint(peer, " ", port, " ", strings.Join(request, " ")))
}

// send makes all calls, and returns their outcomes.
func (s *scenario) send() map[string]string {
	var calls sync.WaitGroup
	var mu sync.Mutex
	outcomes, slots := map[string]string{}, make(chan struct{}, 8)
	for key, call := range s.calls {
		slots <- struct{}{}
		calls.Go(func() {
			seen, err := call()
			<-slots
			mu.Lock()
			defer mu.Unlock()
			outcomes[key] = seen
			if err != nil {
				outcomes[key] = "failed: " + err.Error()
			}
		})
	}
	calls.Wait()
	return outcomes
}

// dialogue is the client's side of a connection to a host.
type dialogue func(conn net.Conn, host string) (string, error)

func (s *scenario) converse(from *netns.Pod, to, host string, talk dialogue) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	conn, err := from.DialContext(ctx, "tcp", to)
	if err != nil {
		return "", err
	}
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(timeout))
	return talk(conn, host)
}

// rawRequest sends the head of a request, in which HOST stands for the host.
func rawRequest(head string) dialogue {
	return func(conn net.Conn, host string) (string, error) {
		fmt.Fprint(conn, strings.ReplaceAll(head, "HOST", host), "\r\n\r\n")
		return seenByServer(http.ReadResponse(bufio.NewReader(conn), nil))
	}
}

func seenByServer(resp *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	if resp.Header.Get("Seen") == "" {
		return "", fmt.Errorf("status %s", resp.Status)
	}
	return resp.Header.Get("Seen"), nil
}

// serveSeen describes each request in its response. The responses to streams never end.
func serveSeen(t *testing.T, l net.Listener) {
	server := &http.Server{Protocols: new(http.Protocols), Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Seen", fmt.Sprint(r.Context().Value(http.LocalAddrContextKey), " ", r.Method, " ", r.Host, " ", r.RequestURI))
		if r.Header.Get("Upgrade") != "" {
			w.Header().Set("Connection", "upgrade")
			w.Header().Set("Upgrade", "websocket")
			w.WriteHeader(http.StatusSwitchingProtocols)
		}
		if strings.Contains(r.URL.Path, "Stream") {
			_ = http.NewResponseController(w).Flush()
			<-r.Context().Done()
		}
	})}
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	go server.Serve(l)
	t.Cleanup(func() { _ = server.Close() })
}

// serveLines sends a greeting, and then echoes.
func serveLines(greeting string) func(*testing.T, net.Listener) {
	return func(_ *testing.T, l net.Listener) {
		go func() { // returns when l is closed
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go func() {
					defer conn.Close()
					_, _ = io.Copy(conn, io.MultiReader(strings.NewReader(greeting), conn))
				}()
			}
		}()
	}
}

func sendLine(line string) dialogue {
	return func(conn net.Conn, _ string) (string, error) {
		fmt.Fprint(conn, line)
		return bufio.NewReader(conn).ReadString('\n')
	}
}

// addInbound generates the calls to the pod "web".
func (s *scenario) addInbound(web *netns.Pod, callers map[string]*netns.Pod, strangers []*netns.Pod) {
	spec, tcpPorts := &s.access.Spec, []uint16{9100, 9101, 9102}
	for _, port := range tcpPorts {
		serveLines("")(s.t, web.Listen(s.t, fmt.Sprint(":", port)))
	}
	addTCP := func(name string, from *netns.Pod) {
		for _, port := range tcpPorts {
			s.calls[auditKey(name, port)] = func() (string, error) { return s.converse(from, addressOf(web, port), "", sendLine("\x01ping\n")) }
		}
	}
	for _, name := range slices.Sorted(maps.Keys(callers)) {
		addTCP(controlplane.Identity(namespace, name).String(), callers[name])
		from := []configv1.AccessSource{{Namespace: namespace, ServiceAccount: &name}}
		spec.Rules = append(spec.Rules, configv1.AccessPolicyRule{Action: configv1.AccessAllow, From: from, Ports: []int32{int32(tcpPorts[s.IntN(3)])}})
		s.addRequests(web, callers[name], from)
	}
	for _, from := range strangers {
		addTCP(from.IP.String(), from)
	}
	order := s.Perm(3)
	spec.PlaintextPorts = []configv1.PlaintextPort{
		{Port: int32(tcpPorts[order[0]])}, {Port: int32(tcpPorts[order[1]]), CIDRs: []configv1.CIDR{configv1.CIDR(strangers[0].IP.String() + "/32")}},
	}
}

func (s *scenario) addRequests(web, caller *netns.Pod, from []configv1.AccessSource) {
	identity, methods := controlplane.Identity(namespace, *from[0].ServiceAccount).String(), []string{"GET", "PUT", "DELETE"}
	paths := []configv1.AccessPath{"/cart", "/orders/{id}", "/orders/{id}/items", "/admin/users", "/admin/keys", "/shop.Cart/Add"}
	addRule := func(action configv1.AccessAction, match configv1.HTTPAccess) {
		s.access.Spec.Rules = append(s.access.Spec.Rules, configv1.AccessPolicyRule{Action: action, From: from, Ports: []int32{appPort}, HTTP: []configv1.HTTPAccess{match}})
	}
	for i, kind := range s.Perm(len(paths)) {
		for _, method := range methods {
			to := []string{serviceAddress(), addressOf(web, appPort)}[s.IntN(2)]
			path := strings.ReplaceAll(string(paths[i]), "{id}", fmt.Sprint(s.IntN(1000)))
			talk := rawRequest(fmt.Sprintf("%s %s?q=1 HTTP/1.1\r\nHost: web\r\nX-Tier: %d", method, path, s.IntN(2)))
			s.calls[auditKey(identity, appPort, method, string(paths[i]))] = func() (string, error) { return s.converse(caller, to, "", talk) }
		}
		path, method := paths[i:i+1], []string{methods[s.IntN(3)]}
		switch kind {
		case 0:
			addRule(configv1.AccessAllow, configv1.HTTPAccess{Paths: path})
			addRule(configv1.AccessDeny, configv1.HTTPAccess{Paths: path, Methods: method})
		case 1:
			addRule(configv1.AccessAllow, configv1.HTTPAccess{Paths: path, Headers: []configv1.HeaderAccess{{Name: "x-tier", Values: []configv1.AccessHeaderValue{"1"}}}})
		case 2, 3:
			addRule(configv1.AccessAllow, configv1.HTTPAccess{Paths: path, Methods: method})
		case 4:
			addRule(configv1.AccessAllow, configv1.HTTPAccess{Paths: []configv1.AccessPath{path[0] + "/*"}})
		}
	}
}

// outsideProtocol is one way to call an outside host.
type outsideProtocol struct {
	name  string
	serve func(*testing.T, net.Listener)
	talk  dialogue
}

// pinnedName is allowed, but DNS gives it another address than the clients dial, as with hostAliases.
const pinnedName = "pinned.example"

// outsideProtocols starts with the one whose server speaks first.
func outsideProtocols(t *testing.T) []outsideProtocol {
	pair := keypair.New(t, &x509.Certificate{}, nil)
	serveTLS := func(t *testing.T, l net.Listener) {
		serveSeen(t, tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{*pair.TLS()}}))
	}
	plain := rawRequest("GET /a HTTP/1.1\r\nHost: HOST")
	overTLS := func(sni string) dialogue {
		return func(conn net.Conn, host string) (string, error) {
			return plain(tls.Client(conn, &tls.Config{ServerName: strings.ReplaceAll(sni, "HOST", host), InsecureSkipVerify: true}), host)
		}
	}
	overHTTP2 := func(conn net.Conn, host string) (string, error) {
		transport := &http.Transport{Protocols: new(http.Protocols), DialContext: func(context.Context, string, string) (net.Conn, error) { return conn, nil }}
		transport.Protocols.SetUnencryptedHTTP2(true)
		return seenByServer(transport.RoundTrip(must.OrPanic(http.NewRequest(http.MethodGet, "http://"+host+"/a", http.NoBody))))
	}
	return []outsideProtocol{
		{"a greeting", serveLines("220 ready\n"), sendLine("")},
		{"binary data", serveLines(""), sendLine("\x00\x00\x00\x08\x04\xd2\x16\x2f\n")},
		{"TLS", serveTLS, overTLS("HOST")},
		{"TLS without SNI", serveTLS, overTLS("")},
		{"TLS for a pinned name", serveTLS, overTLS(pinnedName)},
		{"HTTP/1.1", serveSeen, plain},
		{"HTTP/1.0", serveSeen, rawRequest("GET /a HTTP/1.0\r\nHost: HOST")},
		{"HTTP/2", serveSeen, overHTTP2},
		{"a visitor's Host", serveSeen, rawRequest("GET /a HTTP/1.1\r\nHost: visitor.example")},
		{"a proxy request", serveSeen, rawRequest("GET http://target.example/a HTTP/1.1\r\nHost: target.example")},
		{"CONNECT", serveSeen, rawRequest("CONNECT target.example:443 HTTP/1.1\r\nHost: target.example:443")},
	}
}

// addOutbound generates an outside host for each kind of rule. It serves each protocol at a random port.
func (s *scenario) addOutbound(client *netns.Pod, dns *nameserver.Zone) {
	protocols := outsideProtocols(s.t)
	for i, kind := range []string{"no rule", "a name", "a name at some ports", "a wildcard", "a name by address", "a wildcard by address at some ports", "a CIDR at some ports"} {
		host, name := netns.NewWith(s.t, s.t.TempDir(), netns.DualStack), fmt.Sprintf("api.zone%d.example", i)
		ip := []netip.Addr{host.IP, host.IPv6}[s.IntN(2)]
		dns.Set(name, ip.String())
		// Under enforcement, a greeting at a web port is denied only after 15 s.
		ports := []uint16{25060, 22, 3128, 3306, 5432, 6379, 8080, 8443, 9200, 80, 443}
		s.Shuffle(len(ports)-2, func(a, b int) { ports[a], ports[b] = ports[b], ports[a] })
		s.Shuffle(len(ports)-1, func(a, b int) { ports[a+1], ports[b+1] = ports[b+1], ports[a+1] })
		for n, p := range protocols {
			p.serve(s.t, host.Listen(s.t, fmt.Sprint(":", ports[n])))
			key := auditKey(ip.String(), ports[n])
			s.about[key] = p.name + " with " + kind
			s.calls[key] = func() (string, error) {
				if _, err := nameserver.Resolver(client, "udp").LookupNetIP(s.t.Context(), "ip", name+"."); err != nil {
					return "", err
				}
				return s.converse(client, netip.AddrPortFrom(ip, ports[n]).String(), name, p.talk)
			}
		}
		s.allowOutside(kind, name, ip, ports)
	}
	s.allowOutside("a name", pinnedName, netip.Addr{}, nil)
	s.addReverseProxy(client, dns)
}

// addReverseProxy adds connections whose last request differs, long after the first packets.
func (s *scenario) addReverseProxy(client *netns.Pod, dns *nameserver.Zone) {
	const name = "origin.example"
	host := netns.New(s.t, s.t.TempDir())
	dns.Set(name, host.IP.String())
	for port, last := range map[uint16]string{
		80: "POST /b HTTP/1.1\r\nHost: visitor.example", 8080: "POST /b HTTP/1.1\r\nHost: HOST", 8081: "GET /é HTTP/1.1\r\nHost: HOST",
	} {
		serveSeen(s.t, host.Listen(s.t, fmt.Sprint(":", port)))
		talk := func(conn net.Conn, _ string) (string, error) {
			get := rawRequest("GET /a HTTP/1.1\r\nHost: HOST")
			for range 20 {
				if _, err := get(conn, name); err != nil {
					return "", err
				}
			}
			return rawRequest(last)(conn, name)
		}
		s.calls[auditKey(host.IP.String(), port)] = func() (string, error) {
			if _, err := nameserver.Resolver(client, "udp").LookupNetIP(s.t.Context(), "ip", name+"."); err != nil {
				return "", err
			}
			return s.converse(client, addressOf(host, port), name, talk)
		}
	}
	s.allowOutside("a name", name, netip.Addr{}, nil)
}

func (s *scenario) allowOutside(kind, name string, ip netip.Addr, ports []uint16) {
	var rule configv1.EgressRule
	switch {
	case strings.Contains(kind, "name"):
		rule.Hostnames = []configv1.EgressHostname{configv1.EgressHostname(name)}
	case strings.Contains(kind, "wildcard"):
		rule.Hostnames = []configv1.EgressHostname{configv1.EgressHostname(strings.Replace(name, "api", "*", 1))}
	case strings.Contains(kind, "CIDR"):
		rule.CIDRs = []configv1.CIDR{configv1.CIDR(netip.PrefixFrom(ip, ip.BitLen()).String())}
	default:
		return
	}
	if strings.Contains(kind, "by address") {
		rule.Match = configv1.EgressMatchAddress
	}
	if strings.Contains(kind, "some ports") {
		for _, n := range s.Perm(len(ports))[:7] {
			rule.Ports = append(rule.Ports, int32(ports[n]))
		}
	}
	s.egress.Spec.Allow = append(s.egress.Spec.Allow, rule)
}
