//go:build component

package listeners_test

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"aether.io/aether/internal/proxy/envoyadmin"
	"aether.io/aether/test/framework/echo"
	"aether.io/aether/test/framework/keypair"
)

const (
	http3On = ", clients: {http3: {enabled: true}%s}"
	refused = "refused"
)

// quicClient is one HTTP/3 connection, or the failure to open it.
type quicClient struct {
	t    testing.TB
	conn *quic.Conn
	http *http3.ClientConn
}

func (w *rig) dialQUIC(port uint32, config *tls.Config) quicClient {
	config = config.Clone()
	config.NextProtos = []string{http3.NextProtoH3}
	ctx, cancel := context.WithTimeout(w.t.Context(), waitTimeout)
	defer cancel()
	// Without its own pings, the client would close a connection that has had no request for 30 s.
	transport := &quic.Config{HandshakeIdleTimeout: waitTimeout, KeepAlivePeriod: 5 * time.Second}
	conn, err := quic.DialAddr(ctx, fmt.Sprintf("127.0.0.1:%d", port+w.offset), config, transport)
	if err != nil {
		w.t.Logf("port %d, server name %s: %v", port, config.ServerName, err)
		return quicClient{}
	}
	c := quicClient{w.t, conn, new(http3.Transport).NewClientConn(conn)}
	w.t.Cleanup(c.close)
	return c
}

func (c quicClient) close() {
	if c.conn != nil {
		_ = c.conn.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "")
	}
}

// get returns the backend's name, the status code if it is not 200, or refused. headers are pairs of name and value.
func (c quicClient) get(host string, headers ...string) string {
	if c.conn == nil {
		return refused
	}
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+host+"/", http.NoBody)
	if err != nil {
		return err.Error()
	}
	for i := 0; i < len(headers); i += 2 {
		req.Header.Add(headers[i], headers[i+1])
	}
	resp, err := c.http.RoundTrip(req)
	if err != nil {
		c.t.Logf("HTTP/3 to %s: %v", host, err)
		return refused
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		return fmt.Sprint(resp.StatusCode)
	}
	return string(body)
}

func (c quicClient) serial() string {
	if c.conn == nil {
		return refused
	}
	return c.conn.ConnectionState().TLS.PeerCertificates[0].SerialNumber.String()
}

// issueFor returns a certificate for a key that is not on the P-256 curve.
func issueFor(t *testing.T, by *pair, host string, useRSA bool) *pair {
	t.Helper()
	out := &keypair.Pair{}
	var err error
	if useRSA {
		out.Key, err = rsa.GenerateKey(rand.Reader, 2048)
	} else {
		out.Key, err = ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	}
	if err != nil {
		t.Fatal(err)
	}
	out.Cert = by.Sign(t, &x509.Certificate{DNSNames: []string{host}}, out.Key.Public())
	return &pair{out}
}

func TestHTTP3SharesRoutesAndCertificates(t *testing.T) {
	t.Parallel()
	w, root := start(t, 443), issue(t, nil)
	dial := func(name string) quicClient {
		return w.dialQUIC(443, &tls.Config{RootCAs: root.Pool(), ServerName: name})
	}
	w.apply(class, parameters("PerHost", fmt.Sprintf(http3On, ", maxHeadersKiB: 8")), serve(t, "a"), serve(t, "b"),
		issue(t, root, "a.example").secret("infra", "a"), issueFor(t, root, "rsa.b.example", true).secret("infra", "rsa"),
		issueFor(t, root, "p384.b.example", false).secret("infra", "p384"),
		gateway("", `  - {name: a, port: 443, protocol: HTTPS, hostname: a.example, tls: {certificateRefs: [{name: a}]}}
  - {name: b, port: 443, protocol: HTTPS, hostname: "*.b.example", tls: {certificateRefs: [{name: rsa}, {name: p384}]}}
`), route("infra", "a", "name: web, sectionName: a", "", "a"), route("infra", "b", "name: web, sectionName: b", "", "b"))

	first := dial("a.example")
	for what, c := range map[string]struct{ got, want string }{
		"an exact listener":        {first.get("a.example"), "a"},
		"a host in capitals":       {first.get("A.example:443"), "a"},
		"another listener's host":  {first.get("rsa.b.example"), "421"},
		"an RSA certificate":       {dial("rsa.b.example").get("rsa.b.example"), "b"},
		"a P-384 certificate":      {dial("p384.b.example").get("p384.b.example"), "b"},
		"an unknown server name":   {dial("c.example").get("a.example"), refused},
		"headers within the limit": {first.get("a.example", "x-large", strings.Repeat("x", 4<<10)), "a"},
		"all cookies of a browser": {first.get("a.example", slices.Repeat([]string{"cookie", "a=1"}, 180)...), "a"},
		"headers beyond the limit": {dial("a.example").get("a.example", "x-large", strings.Repeat("x", 9<<10)), refused},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %q, want %q", what, c.got, c.want)
		}
	}
	for host, port := range map[string]string{"a.example": "443", "a.example:30443": "30443", "unknown.example:1": "1", "[::1]": "443", "[::1]:8443": "8443", "a.example:123456": "443"} {
		_, header, err := get(w.client(443, &tls.Config{RootCAs: root.Pool(), ServerName: "a.example"}), host)
		if want := `h3=":` + port + `"; ma=86400`; err != nil || header.Get("Alt-Svc") != want {
			t.Errorf("host %s: got %q (%v), want %q", host, header.Get("Alt-Svc"), err, want)
		}
	}

	renewed := issue(t, root, "a.example")
	w.apply(renewed.secret("infra", "a"), route("infra", "a", "name: web, sectionName: a", "", "b"))
	w.eventually("new connections get the new certificate", renewed.Cert.SerialNumber.String(), func() (string, error) { return dial("a.example").serial(), nil })
	w.eventually("the open connection gets the new route", "b", func() (string, error) { return first.get("a.example"), nil })

	w.apply(parameters("PerHost", ""))
	w.eventually("the advertisement ends", "", func() (string, error) {
		_, header, err := get(w.client(443, &tls.Config{RootCAs: root.Pool(), ServerName: "a.example"}), "a.example")
		return header.Get("Alt-Svc"), err
	})
	w.apply(parameters("Single", fmt.Sprintf(http3On, ", connectionLimit: 1")))
	only := dial("a.example")
	if got := only.get("a.example") + " " + dial("a.example").get("a.example"); got != "b "+refused {
		t.Errorf("two connections with a limit of one: got %q", got)
	}
	only.close()
	w.eventually("a closed connection frees its place", "b", func() (string, error) { return dial("a.example").get("a.example"), nil })
}

func TestHTTP3VerifiesClients(t *testing.T) {
	t.Parallel()
	w := start(t, 443, 444)
	root, mine, theirs := issue(t, nil), issue(t, nil), issue(t, nil)
	w.apply(class, parameters("Auto", fmt.Sprintf(http3On, "")), serve(t, "a"), issue(t, root, "a.example").secret("infra", "cert"), mine.configMap("infra", "ca"),
		gateway(`  tls:
    frontend:
      default: {validation: {caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}}
      perPort: [{port: 444, tls: {validation: {mode: AllowInsecureFallback, caCertificateRefs: [{group: "", kind: ConfigMap, name: ca}]}}}]
`, `  - {name: required, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
  - {name: optional, port: 444, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}
`), route("infra", "a", "name: web", "", "a"))
	clients := []*tls.Certificate{issue(t, mine).TLS(), issue(t, theirs).TLS(), {}}
	sessions := []tls.ClientSessionCache{tls.NewLRUClientSessionCache(2), nil, nil} // resumption must not outlive a CA
	ask := func(port uint32) (string, error) {
		var got []string
		for i, client := range clients {
			got = append(got, w.dialQUIC(port, &tls.Config{
				RootCAs: root.Pool(), ServerName: "a.example", ClientSessionCache: sessions[i],
				GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return client, nil },
			}).get("a.example"))
		}
		return strings.Join(got, " "), nil
	}
	for _, c := range []struct {
		port uint32
		want string
	}{{444, "a a a"}, {443, "a refused refused"}} {
		if got, _ := ask(c.port); got != c.want {
			t.Errorf("port %d with a trusted, an untrusted and no certificate: got %q, want %q", c.port, got, c.want)
		}
	}
	w.apply(theirs.configMap("infra", "ca"))
	w.eventually("CA replaced", "refused a refused", func() (string, error) { return ask(443) })
}

func TestHTTP3StreamsSurviveChangesAndDraining(t *testing.T) {
	t.Parallel()
	w, root := start(t, 443), issue(t, nil)
	backend, err := echo.Start(t.Context(), echo.Config{Name: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer backend.Close()
	w.apply(class, parameters("Auto", fmt.Sprintf(http3On, "")), issue(t, root, "a.example").secret("infra", "cert"),
		"{apiVersion: v1, kind: Service, metadata: {name: a, namespace: infra}, spec: {ports: [{port: 80}]}}",
		fmt.Sprintf(`{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: a, namespace: infra, labels: {kubernetes.io/service-name: a}},
  addressType: IPv4, ports: [{port: %d}], endpoints: [{addresses: [127.0.0.1]}]}`, backend.Port),
		gateway("", "  - {name: a, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: cert}]}}\n"), route("infra", "a", "name: web", "", "a"))
	c := w.dialQUIC(443, &tls.Config{RootCAs: root.Pool(), ServerName: "a.example"})
	if c.conn == nil {
		t.Fatal("the handshake failed")
	}
	stream, err := c.http.OpenRequestStream(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_ = stream.SetDeadline(time.Now().Add(waitTimeout))
	if err := stream.SendRequestHeader(&http.Request{
		Method: http.MethodConnect, Proto: "websocket", Host: "a.example", URL: &url.URL{Scheme: "https", Host: "a.example", Path: "/"},
		Header: http.Header{"Sec-Websocket-Version": {"13"}, "Sec-Websocket-Key": {"AAAAAAAAAAAAAAAAAAAAAA=="}},
	}); err != nil {
		t.Fatal(err)
	}
	if resp, err := stream.ReadResponse(); err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("the WebSocket did not open: %v, %v", resp, err)
	}
	messages := bufio.NewReader(stream)
	if _, err := echo.ReadText(messages); err != nil { // describes the request
		t.Fatal(err)
	}
	exchange := func(after string) {
		t.Helper()
		err := echo.WriteText(stream, after, true)
		if got, readErr := echo.ReadText(messages); got != after {
			t.Fatalf("after %s: got %q, %v, %v", after, got, err, readErr)
		}
	}

	w.apply(parameters("Auto", fmt.Sprintf(http3On, ", trustedHops: 1")))
	exchange("a change of the filter chain")
	admin := envoyadmin.New(w.plane.AdminSocket())
	defer admin.Close()
	if err := admin.StartDraining(t.Context()); err != nil {
		t.Fatal(err)
	}
	exchange("the start of draining")
	if n, err := admin.Connections(t.Context()); n != 1 || err != nil {
		t.Errorf("draining waits for %d connections (%v), want 1", n, err)
	}
}
