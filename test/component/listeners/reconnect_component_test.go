//go:build component

package listeners_test

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
)

// Go's client does not retry after 421, and keeps the connection.
func TestAClientFollowsAHostThatMoves(t *testing.T) {
	t.Parallel()
	inBothModes(t, func(t *testing.T, scopes string) {
		w, root := startWithoutDrainTime(t), issue(t, nil)
		w.apply(class, ingressClass, parameters(scopes, ""), serve(t, "a"), serve(t, "b"), route("infra", "all", "name: web", "", "b"),
			gateway(allowSets, "  - {name: https, port: 443, protocol: HTTPS, tls: {certificateRefs: [{name: wild}]}}\n"),
			issue(t, root, "*.example").secret("infra", "wild"))
		expect := func(c *pooledClient, host, want string) {
			t.Helper()
			w.eventually(host, want, func() (string, error) { return c.get(host) })
		}
		http1, http2 := w.pooled(root, "moved.example", false), w.pooled(root, "moved.example", true)
		expect(http1, "moved.example", "b")
		expect(http2, "moved.example", "b")
		w.apply(tlsSet(t, root, "moved"))
		expect(http1, "moved.example", "a")
		expect(http2, "moved.example", "a")

		w.apply(plainIngress(""))
		ingress := w.pooled(root, "ingress.example", false)
		expect(ingress, "ingress.example", "a")
		ca := fmt.Sprintf("{apiVersion: v1, kind: Secret, metadata: {name: ca, namespace: infra}, stringData: {ca.crt: %q}}", root.CertPEM())
		w.apply(ca, plainIngress("nginx.ingress.kubernetes.io/auth-tls-secret: infra/ca"))
		expect(ingress, "ingress.example", "400") // the new handshake lacks a certificate

		other := w.pooled(root, "other.example", false)
		expect(other, "moved.example", "421")
		expect(other, "other.example", "b")
		if n := other.handshakes.Load(); n != 1 {
			t.Errorf("the client of another host made %d handshakes, want 1", n)
		}
	})
}

// pooledClient keeps a connection until the proxy ends it.
type pooledClient struct {
	*http.Transport
	url        string
	handshakes atomic.Int32
}

func (w *rig) pooled(root *pair, serverName string, http2 bool) *pooledClient {
	c := &pooledClient{url: fmt.Sprintf("https://127.0.0.1:%d/", 443+w.offset)}
	config := &tls.Config{RootCAs: root.Pool(), ServerName: serverName, VerifyConnection: func(tls.ConnectionState) error {
		c.handshakes.Add(1)
		return nil
	}}
	c.Transport = &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: http2, ResponseHeaderTimeout: waitTimeout}
	w.t.Cleanup(c.CloseIdleConnections)
	return c
}

func (c *pooledClient) get(host string) (string, error) {
	req, err := http.NewRequest(http.MethodGet, c.url, nil)
	if err != nil {
		return "", err
	}
	req.Host = host
	resp, err := c.RoundTrip(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	return answerOf(resp), nil
}

func plainIngress(annotations string) string {
	return `{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: ingress, namespace: infra, annotations: {` + annotations + `}},
  spec: {ingressClassName: nginx, tls: [{hosts: [ingress.example]}],
    rules: [{host: ingress.example, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: a, port: {number: 80}}}}]}}]}}`
}
