//go:build component

package ingress_test

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"testing"

	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestActiveLimit(t *testing.T) {
	r := newRig(t, "clients: {trustedHops: 1}")
	endless := r.service(t, echo.Config{Name: "endless", Handler: http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		_, _ = w.Write(make([]byte, 100_000)) // more than nginx holds back
		<-req.Context().Done()
	})})
	in := ingress{
		name: "two", host: "two.test", paths: []path{{text: "/", service: "a"}, {text: "/hold", service: "endless"}},
		annotations: values{"limit-connections": "2", "limit-rpm": "10000", "whitelist-source-range": "0.0.0.0/0"},
	}
	r.apply(t, endless, in.String(), annotated("other", values{"limit-connections": "2"}),
		httpRoute("route", "route.test", "/", "endless"), trafficPolicy("route", "maxActiveRequestsPerClient: 1"))
	r.expectIdentical(t, "two")
	status := func(port int, host string, headers values) int {
		return must.Get(send(t, port, request{url: "http://" + host + "/", headers: headers}))(t).status
	}
	envoy := r.offset + 80
	for proxy, port := range map[string]int{"Envoy": envoy, "nginx": startNginx(t, [][]ingress{{in}}, r.ports)} {
		first := holdDownload(t, port, "two.test")
		holdDownload(t, port, "two.test")
		if got := status(port, "two.test", nil); got != http.StatusServiceUnavailable {
			t.Errorf("%s: the third request got %d", proxy, got)
		}
		if port == envoy {
			r.expect(t, request{url: "http://two.test/", headers: values{"x-forwarded-for": "192.0.2.1", "echo-trailer": "a: b"}}, "a /")
			r.expectWebSocket(t, "other.test", "/", "")
		}
		must.NoError(t, first.Close())
		wait.Until(t, proxy+" notices that a client has left", func() bool { return status(port, "two.test", nil) == http.StatusOK })
		for i := range 200 {
			if got := status(port, "two.test", nil); got != http.StatusOK {
				t.Fatalf("%s: request %d of a sequence got %d", proxy, i, got)
			}
		}
	}
	holdDownload(t, envoy, "route.test")
	if got := status(envoy, "route.test", nil); got != http.StatusTooManyRequests {
		t.Errorf("the second request to the HTTPRoute got %d", got)
	}
}

// holdDownload starts a response that ends only with its connection.
func holdDownload(t *testing.T, port int, host string) net.Conn {
	t.Helper()
	c := dialRaw(t, port)
	fmt.Fprintf(c, "GET /hold HTTP/1.1\r\nHost: %s\r\n\r\n", host)
	if line := must.Get(bufio.NewReader(c).ReadString('\n'))(t); line != "HTTP/1.1 200 OK\r\n" {
		t.Fatalf("a request within the limit got %q", line)
	}
	return c
}
