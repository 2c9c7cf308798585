//go:build component && linux

package mesh_test

import (
	"bufio"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/textproto"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/podpolicy"
	"aether.io/aether/test/framework/must"
)

var ruleSeeds = flag.Int("rule-seeds", 12, "number of sets of policies that TestRulesAgreeWithAReference generates")

// applyPolicies takes policies the way that the controller and an agent do.
func (r *rig) applyPolicies(p *pod, specs ...configv1.AccessPolicySpec) {
	r.t.Helper()
	var compiled []podpolicy.Policy
	for i, spec := range specs {
		o := &configv1.AccessPolicy{Spec: spec}
		o.Name = fmt.Sprint("p", i)
		compiled = append(compiled, podpolicy.Compile(o, "", "example.org"))
	}
	sum, record := podpolicy.SumAccess(compiled, "", "example.org"), &meshv1.Workload{}
	mesh.Policies{Rules: sum.Rules, Audit: sum.Audit}.Encode(record)
	policies, err := mesh.DecodePolicies(record)
	must.NoError(r.t, err)
	r.setAccess(p, policies.Rules, policies.Audit)
}

// lenientServer records all that reaches it. It answers 200 to every HTTP/1 request, even to an upgrade or to
// CONNECT, and then reads the next one from the same connection.
type lenientServer struct {
	mu   sync.Mutex
	seen []arrival
}

// arrival is a request, or has no method if the bytes were not HTTP.
type arrival struct {
	client         string // address
	port           int32
	method, target string
	headers        http.Header // including Host
}

func (s *lenientServer) record(a arrival) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.seen = append(s.seen, a)
}

func (s *lenientServer) take() (seen []arrival) {
	s.mu.Lock()
	defer s.mu.Unlock()
	seen, s.seen = s.seen, nil
	return seen
}

func (s *lenientServer) listen(t *testing.T, p *pod, port int32) {
	listener := p.Listen(t, fmt.Sprint(":", port))
	h2 := &http.Server{Protocols: &http.Protocols{}, Handler: http.HandlerFunc(func(_ http.ResponseWriter, q *http.Request) {
		q.Header.Set("Host", q.Host)
		s.record(arrival{q.RemoteAddr, port, q.Method, q.RequestURI, q.Header})
	})}
	h2.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(func() { _ = h2.Close() })
	go func() { // ends when the listener closes
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			go func() { // ends with the connection
				in := bufio.NewReader(conn)
				if start, _ := in.Peek(3); string(start) == "PRI" {
					_ = h2.Serve(&oneConnection{Listener: listener, conn: peeked{conn, in}})
					return
				}
				s.serve(conn, in, port)
			}()
		}
	}()
}

func (s *lenientServer) serve(conn net.Conn, in *bufio.Reader, port int32) {
	defer conn.Close()
	for text := textproto.NewReader(in); ; {
		if first, err := in.Peek(1); err != nil {
			return
		} else if first[0] < ' ' {
			s.record(arrival{client: conn.RemoteAddr().String(), port: port})
			return
		}
		line, _ := text.ReadLine()
		headers, _ := text.ReadMIMEHeader()
		parts := strings.Split(line+" ", " ")
		s.record(arrival{conn.RemoteAddr().String(), port, parts[0], parts[1], http.Header(headers)})
		_, _ = io.WriteString(conn, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
	}
}

type peeked struct {
	net.Conn
	in io.Reader
}

func (c peeked) Read(b []byte) (int, error) { return c.in.Read(b) }

// oneConnection is a listener that yields one accepted connection.
type oneConnection struct {
	net.Listener
	conn net.Conn
}

func (l *oneConnection) Close() error { return nil }

func (l *oneConnection) Accept() (net.Conn, error) {
	conn := l.conn
	if l.conn = nil; conn == nil {
		return nil, net.ErrClosed
	}
	return conn, nil
}

// trial is one caller at one address of a pod.
type trial struct {
	t        *testing.T
	policies reference
	rules    *mesh.Rules
	from     *pod
	address  string
	port     int32
	headers  http.Header
}

// No call may reach the application unless the reference allows it in every reading. A plain request must reach
// it exactly if the reference allows it, and mesh.Rules, on which "aetherctl trace" relies, must predict Envoy.
func TestRulesAgreeWithAReference(t *testing.T) {
	r := newRig(t, plan.Config{})
	callers, outcomes := []*pod{r.pod("web", "front"), r.pod("web", "front-2"), r.pod("shop", "front")}, map[string]int{}
	for seed := range *ruleSeeds {
		g, to, server := generator{rand.New(rand.NewPCG(uint64(seed), 0))}, r.pod("shop", fmt.Sprint("cart-", seed)), &lenientServer{}
		policies := reference(append(some(g, 1, g.policy), g.policy()))
		declared, onDemand := r.service("declared", isHTTP, to.endpoint(echoPort)), r.service("on-demand", isHTTP)
		onDemand.HttpOnDemand = new(true)
		r.setEndpoints(onDemand, to.endpoint(echoPort+1))
		for _, port := range rulePorts {
			server.listen(t, to, port)
		}
		// A policy in audit mode must change nothing.
		audited := g.policy()
		audited.Mode = configv1.PolicyModeAudit
		r.applyPolicies(to, append(some(g, 1, func() configv1.AccessPolicySpec { return audited }), policies...)...)
		for range 80 {
			c := trial{t: t, policies: policies, rules: to.plan.Access.Rules, from: pick(g, callers...), port: pick(g, rulePorts...)}
			c.address = pick(g, to.address(uint16(c.port)), map[int32]string{echoPort: declared.address, echoPort + 1: onDemand.address}[c.port])
			kind := c.run(g)
			outcomes[fmt.Sprint(kind, " reached: ", checkArrivals(t, server.take(), policies, callers))]++
			if t.Failed() {
				t.Fatalf("seed %d, %s from %s to %s, port %d, policies:\n%s", seed, kind, c.from.identity, c.address, c.port, must.Get(yaml.Marshal(policies))(t))
			}
		}
		r.remove(to)
	}
	t.Log(outcomes)
	for _, kind := range []string{"plain", "disguised", "unclear headers", "upgrade", "TLS"} {
		if outcomes[kind+" reached: true"] == 0 || outcomes[kind+" reached: false"] == 0 {
			t.Errorf("the calls of kind %s do not have both outcomes", kind)
		}
	}
}

// run makes one call, and returns its kind.
func (c trial) run(g generator) string {
	method, path := pick(g, httpMethods...), g.plainPath(c.policies)
	c.headers = g.plainHeaders()
	switch g.IntN(12) {
	case 0, 1, 2:
		allowed := c.policies.allows(c.from, c.port, &target{method, readings(path)[0], headerReadings(c.headers)[0]})
		if status := c.request(g, method, path); (status == http.StatusOK) != allowed {
			c.t.Errorf("%s %s gets status %d, but the reference allows it: %t", method, path, status, allowed)
		}
		return "plain"
	case 3:
		hidden := pick(g, httpMethods...) + " " + g.plainPath(c.policies) + " HTTP/1.1\r\nHost: a\r\n\r\n"
		upgrade := "GET " + path + " HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: " + pick(g, "websocket", "WebSocket", "h2c", "tcp", "websocket, tcp", "websocket\r\nUpgrade: tcp")
		c.sendBytes(pick(g, upgrade, upgrade, upgrade, "CONNECT a:80 HTTP/1.1\r\nHost: a:80")+"\r\n\r\n"+hidden, hidden)
		return "upgrade"
	case 4:
		if g.IntN(2) == 0 {
			c.sendBytes(pick(g, "\x00\x01binary\r\n\r\n", "\x16\x03 not TLS\r\n\r\n", "\r\nDELETE "+path+" HTTP/1.1\r\nHost: a\r\n\r\n"), "")
			return "other bytes"
		}
		conn := c.from.dial(c.t, c.address)
		defer conn.Close()
		_ = tls.Client(conn.Conn, &tls.Config{ServerName: "a"}).HandshakeContext(c.t.Context()) // the server closes the connection
		return "TLS"
	case 5, 6:
		c.headers = g.unclearHeaders()
		c.request(g, method, path)
		return "unclear headers"
	}
	c.request(g, pick(g, method, method, strings.ToLower(method)), g.disguise(path, g.plainPath(c.policies)))
	return "disguised"
}

// request returns the status, or 0 if there is no response.
func (c trial) request(g generator, method, path string) (status int) {
	query := pick(g, "", "", "?a=/../%zz", "?/admin")
	if g.IntN(4) == 0 && !strings.HasPrefix(path, "//") { // Go's client would read that as a host
		h2 := c.from.client(c.t, true)
		defer h2.CloseIdleConnections()
		q := &http.Request{Method: method, URL: &url.URL{Scheme: "http", Host: c.address, Opaque: path + query}, Header: c.headers, Host: c.headers.Get("Host")}
		if resp, err := h2.RoundTrip(q.WithContext(c.t.Context())); err == nil {
			status = resp.StatusCode
			_ = resp.Body.Close()
		}
	} else {
		var lines strings.Builder
		must.NoError(c.t, c.headers.Write(&lines))
		status = c.sendBytes(method+" "+pick(g, "", "", "", "http://"+c.headers.Get("Host"))+path+query+" HTTP/1.1\r\n"+lines.String()+"\r\n", "")
	}
	allowed, rule := c.rules.Decide(mesh.Call{Identity: c.from.identity, Port: uint32(c.port), Method: method, Path: path, Headers: c.headers})
	if allowed && status == http.StatusForbidden || !allowed && status == http.StatusOK {
		c.t.Errorf("%s %q with %q gets status %d, but the rules allow it: %t (%s)", method, path, c.headers, status, allowed, rule)
	}
	return status
}

// sendBytes returns the status of the first response, or 0. It sends more after that response.
func (c trial) sendBytes(first, more string) int {
	conn := c.from.dial(c.t, c.address)
	defer conn.Close()
	_, _ = io.WriteString(conn, first)
	resp, err := http.ReadResponse(conn.in, nil)
	if err != nil {
		return 0
	}
	if more != "" && resp.StatusCode == http.StatusOK {
		_, _ = io.WriteString(conn, more+"GET / HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n")
		_ = conn.Conn.(*net.TCPConn).CloseWrite()
		_, _ = io.Copy(io.Discard, conn.in)
	}
	_ = conn.Close() // the body may have no end
	_ = resp.Body.Close()
	return resp.StatusCode
}

// checkArrivals reports whether anything has reached the application.
func checkArrivals(t *testing.T, seen []arrival, policies reference, callers []*pod) bool {
	t.Helper()
	for _, a := range seen {
		from := callers[slices.IndexFunc(callers, func(p *pod) bool { return strings.HasPrefix(a.client, p.IP.String()+":") })]
		if policies.allows(from, a.port, nil) {
			continue
		}
		if a.method == "" || a.method == http.MethodConnect {
			t.Errorf("unchecked bytes reach the application: %+v", a)
			continue
		}
		path, _, _ := strings.Cut(a.target, "?")
		for _, segments := range readings(path) {
			if slices.ContainsFunc(headerReadings(a.headers), func(headers map[string]string) bool {
				return !policies.allows(from, a.port, &target{strings.ToUpper(a.method), segments, headers})
			}) {
				t.Errorf("%+v reaches the application, which may read it as %q", a, segments)
				break
			}
		}
	}
	return len(seen) > 0
}
