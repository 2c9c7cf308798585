//go:build component && linux

package mesh_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/http2"

	"aether.io/aether/test/framework/keypair"
)

const (
	getRoot = "GET / HTTP/1.1\r\nHost: app\r\n\r\n"
	// quiet is how long a behavior waits to conclude that nothing arrives.
	quiet = time.Second
)

func ok(body string) string {
	return fmt.Sprintf("HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s", len(body), body)
}

func post(size int) string {
	return fmt.Sprintf("POST / HTTP/1.1\r\nHost: app\r\nContent-Length: %d\r\n\r\n", size)
}

// asks returns an exchange in which the server reports the request line that it received.
func asks(line string, headers ...string) func(*exchange) {
	return func(x *exchange) {
		x.serve(func(_ int, r *http.Request) string { return ok(r.Method + " " + r.RequestURI) })
		client := x.dial(0)
		client.send(line + " HTTP/1.1\r\nHost: app\r\n" + strings.Join(headers, "") + "\r\n")
		client.readResponse()
	}
}

// answers returns an exchange in which the server sends a response and closes the connection.
func answers(response string) func(*exchange) {
	return func(x *exchange) {
		client, server := x.open(getRoot)
		server.readRequest()
		server.send(response)
		_ = server.Close()
		client.readResponse()
	}
}

// login returns an exchange with a server that ties a login to its connection, as NTLM does.
func login(idle time.Duration, next int) func(*exchange) {
	return func(x *exchange) {
		var users sync.Map
		x.serve(func(connection int, r *http.Request) string {
			if r.URL.Path == "/login" {
				users.Store(connection, "admin")
			}
			user, _ := users.LoadOrStore(connection, "anonymous")
			return ok(fmt.Sprint(r.URL.Path, " as ", user))
		})
		clients := []*end{x.dial(0), x.dial(1)}
		clients[0].send("GET /login HTTP/1.1\r\nHost: app\r\n\r\n")
		clients[0].readResponse()
		clients[0].idle(idle)
		for range 3 {
			clients[next].send(getRoot)
			clients[next].readResponse()
		}
	}
}

func httpBehaviors(t *testing.T) []behavior {
	t.Helper()
	certificate := keypair.New(t, &x509.Certificate{}, nil).TLS()
	return slices.Concat(connectionBehaviors(certificate), firstWriteBehaviors(certificate), messageBehaviors(), upgradeBehaviors(), interimBehaviors())
}

func connectionBehaviors(certificate *tls.Certificate) []behavior {
	return []behavior{
		{name: "addresses", direct: "from caller 0 to the server", run: func(x *exchange) {
			_, server := x.open("GET / HTTP/1.1\r\nHost: app\r\nX-Forwarded-For: 192.0.2.1\r\n\r\n")
			from, _, _ := net.SplitHostPort(server.RemoteAddr().String())
			x.note("from %s to %s", x.names.Replace(from), x.names.Replace(server.LocalAddr().String()))
		}},
		{name: "another pod's login", direct: `"/ as anonymous"`, run: login(0, 1)},
		{name: "a login after 3 idle seconds", direct: `"/ as admin"`, parsed: `"/ as anonymous"`, run: login(3*time.Second, 0)},
		{name: "TLS", direct: `client reads "secret"`, run: func(x *exchange) {
			client := x.end("client", tls.Client(x.dial(0), &tls.Config{InsecureSkipVerify: true}), nil)
			var handshake sync.WaitGroup
			handshake.Go(func() { _, _ = io.WriteString(client, "hello") }) // the server reports a failure
			server := x.end("server", tls.Server(x.accept(), &tls.Config{Certificates: []tls.Certificate{*certificate}}), nil)
			server.read(len("hello"))
			handshake.Wait()
			server.send("secret")
			_ = server.Close()
			client.readAll()
		}},
		{name: "CONNECT", direct: `server reads "tunneled"`, run: func(x *exchange) {
			client, server := x.open("CONNECT db.example:5432 HTTP/1.1\r\nHost: db.example:5432\r\n\r\n")
			server.readRequest()
			server.send("HTTP/1.1 200 Connection established\r\n\r\n")
			client.readResponse(http.MethodConnect)
			client.send("tunneled")
			server.read(len("tunneled"))
			server.send("back")
			client.read(len("back"))
		}},
		{name: "pipelined requests", direct: `"/2"`, run: func(x *exchange) {
			x.serve(func(_ int, r *http.Request) string { return ok(r.RequestURI) })
			client := x.dial(0)
			client.send("GET /1 HTTP/1.1\r\nHost: app\r\n\r\nGET /2 HTTP/1.1\r\nHost: app\r\n\r\n")
			client.readResponse()
			client.readResponse()
		}},
		{name: "the client asks to close", direct: "client reads 1048576 bytes: ok", run: func(x *exchange) {
			x.serve(func(int, *http.Request) string { return ok(strings.Repeat("x", 1<<20)) })
			client := x.dial(0)
			client.send("GET / HTTP/1.1\r\nHost: app\r\nConnection: close\r\n\r\n")
			client.readResponse()
		}},
		{name: "the client abandons a request", direct: `server reads "": ok`, run: func(x *exchange) {
			client, server := x.open(getRoot)
			server.readRequest()
			_ = client.Close()
			server.readAll()
		}},
		{name: "a paused upload", direct: "server reads 8388608 bytes: ok", run: pausedUpload(200 * time.Millisecond)},
		{name: "a response before the body", direct: "server reads 1000000 bytes: ok", parsed: unparsedOnly, run: func(x *exchange) {
			client, server := x.open(post(1e6))
			body := server.readRequest()
			server.send("HTTP/1.1 202 Accepted\r\nContent-Length: 0\r\n\r\n")
			client.readResponse()
			go func() { _, _ = io.WriteString(client, strings.Repeat("x", 1e6)) }() // the server counts
			server.noteBytes(io.ReadAll(body))
		}},
		{name: "a half-close after the request", direct: "status 200", parsed: "client reads no response", run: func(x *exchange) {
			client, server := x.open(getRoot)
			server.readRequest()
			client.closeWrite()
			server.readAll()
			_, _ = io.WriteString(server, ok("")) // the client reports whether it arrives
			client.readResponse()
		}},
		{name: "the server closes an idle connection", direct: `client reads "": ok`, parsed: "timeout", run: func(x *exchange) {
			client, server := x.open(getRoot)
			server.readRequest()
			server.send(ok("bye"))
			client.readResponse()
			_ = server.Close()
			client.within(5 * quiet).readAll()
		}},
		{name: "an HTTP/2 ping to a frozen server", direct: "answered: false", parsed: "answered: true", run: func(x *exchange) {
			client := x.dial(0)
			client.send(http2.ClientPreface)
			frames := http2.NewFramer(client, client.within(5*quiet).in)
			_, _ = frames.WriteSettings(), frames.WritePing(false, [8]byte{}) // reading reports a failure
			answered := false
			for frame, err := frames.ReadFrame(); err == nil && !answered; frame, err = frames.ReadFrame() {
				answered = frame.Header().Type == http2.FramePing
			}
			x.note("answered: %t", answered)
		}},
	}
}

// pausedUpload returns an exchange in which the server stops reading a body that exceeds all buffers.
func pausedUpload(pause time.Duration) func(*exchange) {
	return func(x *exchange) {
		const size = 8 << 20
		client, server := x.open(post(size))
		client.within(pause + deadline)
		go func() { _, _ = io.WriteString(client, strings.Repeat("x", size)) }() // the server counts
		body := server.readRequest()
		client.idle(pause)
		server.within(deadline).noteBytes(io.ReadAll(body))
		server.send(ok(""))
		client.readResponse()
	}
}

func messageBehaviors() []behavior {
	const status, chunks = "HTTP/1.1 200 OK\r\n", "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\n\r\n"
	return []behavior{
		{name: "a custom method", direct: `"LIST /v1/secret"`, run: asks("LIST /v1/secret")},
		{name: "more headers than a Gateway sends", direct: `"GET /"`, run: asks("GET /", strings.Repeat("Cookie: a=1\r\n", 600))},
		{name: "an unnormalized path", direct: `"GET //a/../%2f;b"`, run: asks("GET //a/../%2f;b")},
		{name: "a long URL", direct: "client reads 60005 bytes", run: asks("GET /" + strings.Repeat("x", 60000))},
		{name: "a URL near the limit", direct: "client reads 200005 bytes", run: asks("GET /" + strings.Repeat("x", 200000))},
		{name: "unescaped UTF-8", direct: "Zoë", parsed: "status 400", run: asks("GET /?name=Zoë")},
		{name: "OPTIONS *", direct: `"OPTIONS *"`, parsed: "status 404", run: asks("OPTIONS *")},
		{name: "an absolute URL", direct: `"GET http://app/a"`, parsed: `"GET /a"`, run: asks("GET http://app/a")},
		{name: "a response that ends with the connection", direct: `"all"`, run: answers("HTTP/1.0 200 OK\r\n\r\nall")},
		{name: "a chunked response with a length", direct: `"hi"`, run: answers(status + "Content-Length: 2\r\n" + chunks)},
		{name: "a repeated length", direct: `"hi"`, parsed: "status 502", run: answers(status + "Content-Length: 2\r\nContent-Length: 2\r\n\r\nhi")},
		{name: "a 204 with a length", direct: "status 204", parsed: "status 502", run: answers("HTTP/1.1 204 No Content\r\nContent-Length: 2\r\n\r\n")},
		{name: "a chunked request with a length", direct: `server reads "hi"`, run: func(x *exchange) {
			_, server := x.open("POST / HTTP/1.1\r\nHost: app\r\nContent-Length: 3\r\n" + chunks)
			server.noteBytes(io.ReadAll(server.readRequest()))
		}},
		{name: "HEAD", direct: `client reads "next"`, run: func(x *exchange) {
			x.serve(func(_ int, r *http.Request) string {
				return strings.TrimSuffix(ok("next"), map[string]string{http.MethodHead: "next"}[r.Method])
			})
			client := x.dial(0)
			client.send("HEAD / HTTP/1.1\r\nHost: app\r\n\r\n")
			client.readResponse(http.MethodHead)
			client.send(getRoot)
			client.readResponse()
		}},
	}
}
