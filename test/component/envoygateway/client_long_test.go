//go:build component && long

package envoygateway_test

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"aether.io/aether/test/framework/must"
)

// answer holds the observations of one request by name. The names of headers start with their recipient: client or
// backend. An empty value means absence, so a failed connection has no status.
type answer map[string]string

func (a answer) reachedBackend() bool { return a["attempts"] != "" }

// refused reports whether the proxy has closed the connection, or has responded with an error of its own.
func (a answer) refused() bool {
	return !a.reachedBackend() && (a["status"] == "" || a["status"] >= "400")
}

var uuid = regexp.MustCompile(`^[0-9a-f-]{36}$`)

func (a answer) addHeaders(recipient string, headers http.Header) {
	for name, values := range headers {
		switch name {
		case probeHeader, "Date", "Content-Length", "Connection":
		default:
			a[recipient+" "+name] = uuid.ReplaceAllString(strings.Join(values, ","), "a UUID")
		}
	}
}

// send sends a request to Envoy Gateway if the offset is 0, and otherwise to Aether.
func (r *rig) send(ctx context.Context, q request, offset int) answer {
	address := fmt.Sprintf("http://127.0.0.1:%d%s", q.port+offset, q.path)
	req := must.OrPanic(http.NewRequestWithContext(ctx, q.method, address, bytes.NewReader(make([]byte, q.size))))
	req.Host = q.host()
	req.URL.Scheme = q.scheme()
	for name, value := range q.headers {
		req.Header.Set(name, value)
	}
	id := rand.Text()
	req.Header.Set(probeHeader, id)
	transport := &http.Transport{
		DialContext: q.dial, TLSClientConfig: r.tlsConfig(q), Protocols: &http.Protocols{},
		DisableCompression: true, DisableKeepAlives: true, ResponseHeaderTimeout: time.Minute,
	}
	transport.Protocols.SetHTTP1(q.client != "HTTP/2")
	transport.Protocols.SetHTTP2(q.client == "HTTP/2")
	transport.Protocols.SetUnencryptedHTTP2(q.client == "HTTP/2")
	response, err := transport.RoundTrip(req)
	a := r.backends.take(id)
	if err != nil {
		return a
	}
	defer response.Body.Close()
	a["status"] = strconv.Itoa(response.StatusCode)
	a["body"] = readBody(response)
	a.addHeaders("client", response.Header)
	a["client Location"] = withoutRandomValues(a["client Location"])
	if response.TLS != nil {
		a["TLS"] = fmt.Sprintf("%s %s %s", tls.VersionName(response.TLS.Version), tls.CipherSuiteName(response.TLS.CipherSuite), response.TLS.CurveID)
	}
	return a
}

func (q request) host() string { return q.route + ".example.com" + q.hostSuffix }

func (q request) scheme() string {
	if q.port == mutualPort {
		return "https"
	}
	return "http"
}

func (q request) dial(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(q.source)}}
	if q.port != proxiedPort || q.client == "no PROXY header" {
		return dialer.DialContext(ctx, network, address)
	}
	conn, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	_, err = fmt.Fprintf(conn, "PROXY TCP4 %s 127.0.0.1 50000 %d\r\n", cmp.Or(q.source, "127.0.0.1"), q.port)
	return conn, err
}

func (r *rig) tlsConfig(q request) *tls.Config {
	config := &tls.Config{RootCAs: r.ca.Pool(), ServerName: q.route + ".example.com", Certificates: []tls.Certificate{*r.leaf.TLS()}}
	switch q.client {
	case "anonymous":
		config.Certificates = nil
	case "stranger":
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return r.stranger.TLS(), nil }
	case "TLS 1.1":
		config.MinVersion = tls.VersionTLS11
		config.MaxVersion = tls.VersionTLS11
	case "TLS 1.2":
		config.MaxVersion = tls.VersionTLS12
	case "TLS 1.3":
		config.MinVersion = tls.VersionTLS13
	case "AES-128":
		config.CipherSuites = []uint16{tls.TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256}
	case "P-384":
		config.CurvePreferences = []tls.CurveID{tls.CurveP384}
	}
	return config
}

// readBody returns the text of a body, or the error that ended it. It omits a body in Brotli, which Go cannot decode.
func readBody(response *http.Response) string {
	var body io.Reader = response.Body
	switch response.Header.Get("Content-Encoding") {
	case "br":
		return ""
	case "gzip":
		decoded, err := gzip.NewReader(body)
		if err != nil {
			return err.Error()
		}
		body = decoded
	}
	text, err := io.ReadAll(body)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// withoutRandomValues sorts the parameters of a redirect to the login, and drops those that change with each request.
func withoutRandomValues(location string) string {
	u, err := url.Parse(location)
	if err != nil || !strings.HasPrefix(location, issuerURL) {
		return location
	}
	query := u.Query()
	for _, name := range []string{"state", "nonce", "code_challenge"} {
		query.Del(name)
	}
	query["scope"] = slices.Sorted(strings.FieldsSeq(query.Get("scope")))
	u.RawQuery = query.Encode()
	return u.String()
}
