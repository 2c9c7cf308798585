//go:build cluster

// Package mesh_test tests the service mesh with real pods on the two nodes of the test cluster.
package mesh_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
	"aether.io/aether/test/framework/traffic"
)

// Clients run on one node and servers on the other, so that their traffic crosses the bridge.
const (
	clientNode = "node-1"
	serverNode = "node-2"
)

// Namespace labels.
const (
	managed = mesh.ManagedLabel + "=true"
	strict  = mesh.MTLSLabel + "=" + mesh.MTLSStrict

	declared = mesh.HTTPLabel + "=" + string(mesh.HTTPDeclared)
	onDemand = mesh.HTTPLabel + "=" + string(mesh.HTTPOnDemand)
)

const (
	waitFlag       = "--timeout=2m"
	requestTimeout = 10 * time.Second
)

// rig is a namespace for applications.
type rig struct{ *pods.Rig }

func newRig(t testing.TB, labels ...string) rig {
	t.Helper()
	r := rig{pods.New(t)}
	r.System("rollout", "status", "daemonset/aether-agent", waitFlag)
	must.NoError(t, r.AwaitDrains(t.Context()))
	r.waitForAgentStreams()
	r.label(labels...)
	return r
}

// waitForAgentStreams waits until every agent has all its streams. An agent's pod is also Ready while the
// agent is Degraded, as it can be after an earlier test has replaced the registrars.
func (r rig) waitForAgentStreams() {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		for line := range strings.Lines(r.System("get", "pods", "--selector=app.kubernetes.io/component=agent",
			`--output=jsonpath={range .items[*]}{.status.podIP} {.metadata.deletionTimestamp}{"\n"}{end}`)) {
			ip, deleted, _ := strings.Cut(strings.TrimSpace(line), " ")
			if deleted != "" {
				continue
			}
			if state := readiness(ctx, ip); !strings.Contains(state, `"state":"Ready"`) {
				return "the agent at " + ip + " is not Ready: " + state
			}
		}
		return ""
	})
}

// readiness returns the body of an agent's /readyz, or the error.
func readiness(ctx context.Context, ip string) string {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(ip, "8082")+"/readyz", http.NoBody)
	if err != nil {
		return err.Error()
	}
	res, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = res.Body.Close() }()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

// sibling returns another namespace of the same test.
func (r rig) sibling(name string, labels ...string) rig {
	r.Helper()
	out := rig{r.NewNamespace(name)}
	out.label(labels...)
	return out
}

// in returns the same namespace for a subtest.
func (r rig) in(t *testing.T) rig {
	out := *r.Rig
	out.TB = t
	return rig{&out}
}

func (r rig) label(labels ...string) {
	r.Helper()
	if len(labels) > 0 {
		r.Kubectl(append([]string{"label", "--overwrite", "namespace", r.Namespace}, labels...)...)
	}
}

type app = pods.App

const restricted = pods.Restricted

func (r rig) pod(name string) string { r.Helper(); return r.PodField(name, ".metadata.name") }

func (r rig) podIP(name string) string { r.Helper(); return r.PodField(name, ".status.podIP") }

// from returns a dialer inside an application's first pod.
func (r rig) from(name string) traffic.Dial { r.Helper(); return r.DialFrom(r.pod(name)) }

func (r rig) identity(name string) string {
	return "spiffe://cluster.local/ns/" + r.Namespace + "/sa/" + name
}

// systemPod returns the name of a component's pod on a node.
func (r rig) systemPod(component, node string) string {
	r.Helper()
	return r.System("get", "pods", "--selector=app.kubernetes.io/component="+component, "--field-selector=spec.nodeName="+node, "--output=jsonpath={.items[0].metadata.name}")
}

// awaitMeshed waits until the Meshed condition of all pods in the namespace has the status, where ""
// means that there is no condition.
func (r rig) awaitMeshed(status string) {
	r.Helper()
	r.Eventually(func(context.Context) string {
		out := r.Kubectl("get", "pods", `--output=jsonpath={range .items[*]}{.metadata.name}={.status.conditions[?(@.type=="`+mesh.Condition+`")].status} {end}`)
		for pod := range strings.FieldsSeq(out) {
			if !strings.HasSuffix(pod, "="+status) {
				return fmt.Sprintf("want %s=%q on all pods: %s", mesh.Condition, status, out)
			}
		}
		return ""
	})
}

// awaitCaller waits until a request to address arrives with the identity, where "" means in plaintext
// or as TCP.
func (r rig) awaitCaller(dial traffic.Dial, address, identity string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		seen, _, err := request{dial: dial, address: address}.send(ctx)
		if err != nil || caller(seen) != identity {
			return fmt.Sprintf("%s saw caller %q, want %q (error: %v)", address, caller(seen), identity, err)
		}
		return ""
	})
}

// awaitGateway waits until a Gateway serves shop.example.com, and returns its address. The proxies learn
// of a pod some time after it is ready.
func (r rig) awaitGateway(name string) string {
	r.Helper()
	q := request{address: r.Address(name), host: "shop.example.com"}
	r.Eventually(func(ctx context.Context) string {
		if _, _, err := q.send(ctx); err != nil {
			return fmt.Sprintf("Gateway %s: %v", name, err)
		}
		return ""
	})
	return q.address
}

// request is one HTTP request on a new connection.
type request struct {
	dial    traffic.Dial
	address string
	path    string
	host    string
	http2   bool
	header  http.Header
}

// send returns the request as the echo server saw it, and the response's trailers. Any status but 200 is
// an error.
func (q request) send(ctx context.Context) (seen echo.Seen, trailer http.Header, err error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	transport := &http.Transport{DialContext: q.dial, Protocols: &http.Protocols{}}
	defer transport.CloseIdleConnections()
	transport.Protocols.SetHTTP1(!q.http2)
	transport.Protocols.SetUnencryptedHTTP2(q.http2)
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+q.address+q.path, http.NoBody)
	if err != nil {
		return seen, nil, err
	}
	if req.Host = q.host; q.header != nil {
		req.Header = q.header
	}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return seen, nil, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return seen, nil, fmt.Errorf("%s: %.200s (read error: %w)", resp.Status, body, err)
	}
	if resp.Header.Get("content-type") == "application/grpc" {
		body = body[min(5, len(body)):] // the message's length prefix
	}
	err = json.Unmarshal(body, &seen)
	return seen, resp.Trailer, err
}

// caller returns the SPIFFE ID that the mesh reported to the server, or "".
func caller(seen echo.Seen) string {
	for field := range strings.SplitSeq(strings.Join(seen.Headers["x-forwarded-client-cert"], ","), ";") {
		if id, found := strings.CutPrefix(field, "URI="); found {
			return id
		}
	}
	return ""
}

// session is a connection to the server-first protocol of "probe app".
type session struct{ *traffic.Session }

// open opens a session that ends with the test.
func (r rig) open(dial traffic.Dial, address string) session {
	r.Helper()
	s, err := traffic.Connect(r.Context(), dial, address)
	if err != nil {
		r.Fatalf("connect to %s: %v", address, err)
	}
	r.Cleanup(func() { _ = s.Close() })
	return session{s}
}

// check fails the test unless the server echoes text.
func (s session) check(t testing.TB, text string) {
	t.Helper()
	if err := s.Echo(text); err != nil {
		t.Error(err)
	}
}
