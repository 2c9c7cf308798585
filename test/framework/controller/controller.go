// Package controller is a scripted discovery server for testing discovery clients. It uses real
// listeners and TLS but has none of the controller's logic: it sends only the messages that the test
// specifies, including invalid ones.
package controller

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/protobuf/types/known/timestamppb"

	discoveryv1 "aether.io/aether/api/discovery/v1"
)

// Identities, token and wire version used by the fake controller and its clients.
const (
	TrustDomain = "test.example"
	ServerID    = "spiffe://test.example/ns/aether-system/sa/aether-controller"
	ProxyID     = "spiffe://test.example/ns/aether-system/sa/coxswain-shared-proxy"
	Token       = "a-token-that-must-never-be-logged"
	WireVersion = 1
)

// Timeout is the timeout for each wait in a test.
const Timeout = 20 * time.Second

// Answer handles one Bootstrap request.
type Answer func(*discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error)

// Controller is a fake controller with a bootstrap listener, a stream listener and a CA.
type Controller struct {
	CA                *CA
	Bootstrap         *Listener
	Streams           *Listener
	BootstrapRequests chan *discoveryv1.BootstrapRequest // receives each Bootstrap request
	Opened            chan *Stream                       // receives each stream after its first message

	t   testing.TB
	dir string

	mu     sync.Mutex // guards the fields below
	answer Answer
	cert   *tls.Certificate
	roots  *x509.CertPool // verifies client certificates
}

// New starts both listeners and writes the token and trust bundle files that a proxy pod would mount.
func New(t testing.TB) *Controller {
	t.Helper()
	c := &Controller{
		t: t, dir: t.TempDir(), CA: NewCA(t),
		BootstrapRequests: make(chan *discoveryv1.BootstrapRequest, 1024), Opened: make(chan *Stream, 1024),
	}
	c.answer = func(r *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
		return c.Issue(c.CA, r, ProxyID, time.Hour), nil
	}
	c.Trust(c.CA)
	c.Present(c.CA.Server(t, ServerID))
	if err := os.WriteFile(c.TokenPath(), []byte(Token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	WriteBundle(t, c.BundlePath(), c.CA.Root)
	c.Bootstrap = newListener(c, &bootstrapServer{c: c}, false)
	c.Streams = newListener(c, &streamServer{c: c}, true)
	return c
}

// TokenPath returns the path of the token file.
func (c *Controller) TokenPath() string { return filepath.Join(c.dir, "token") }

// BundlePath returns the path of the trust bundle file.
func (c *Controller) BundlePath() string { return filepath.Join(c.dir, "ca.crt") }

// Answer replaces the Bootstrap handler.
func (c *Controller) Answer(a Answer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.answer = a
}

// Present sets the certificate that both listeners use for new handshakes.
func (c *Controller) Present(cert *tls.Certificate) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cert = cert
}

// Trust replaces the CAs whose clients may open streams.
func (c *Controller) Trust(cas ...*CA) {
	pool := x509.NewCertPool()
	for _, ca := range cas {
		pool.AddCert(ca.Root)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.roots = pool
}

// Issue returns a valid Bootstrap response with an SVID for the key in the request's CSR.
func (c *Controller) Issue(ca *CA, r *discoveryv1.BootstrapRequest, id string, ttl time.Duration) *discoveryv1.BootstrapResponse {
	csr, err := x509.ParseCertificateRequest(r.GetCsrDer())
	if err != nil {
		c.t.Errorf("certificate request: %v", err)
		return nil
	}
	if err := csr.CheckSignature(); err != nil {
		c.t.Errorf("certificate request: %v", err)
	}
	leaf := ca.Leaf(c.t, id, csr.PublicKey, time.Now().Add(ttl))
	return &discoveryv1.BootstrapResponse{
		SvidChainDer: [][]byte{leaf.Raw}, TrustBundleDer: [][]byte{ca.Root.Raw},
		NotAfter: timestamppb.New(leaf.NotAfter), WireVersion: WireVersion,
	}
}

// Listener is a gRPC listener that can be stopped and restarted on the same address.
type Listener struct {
	c      *Controller
	impl   discoveryv1.DiscoveryServer
	mutual bool
	addr   string
	server *grpc.Server
	socket net.Listener
}

func newListener(c *Controller, impl discoveryv1.DiscoveryServer, mutual bool) *Listener {
	l := &Listener{c: c, impl: impl, mutual: mutual, addr: "127.0.0.1:0"}
	l.Up()
	c.t.Cleanup(l.Down)
	return l
}

// Endpoint returns the listener's URL, in the format of the proxy's endpoint flags.
func (l *Listener) Endpoint() string { return "https://" + l.addr }

// Up starts the listener.
func (l *Listener) Up() {
	l.c.t.Helper()
	lis, err := new(net.ListenConfig).Listen(context.Background(), "tcp", l.addr)
	if err != nil {
		l.c.t.Fatal(err)
	}
	l.socket, l.addr = lis, lis.Addr().String()
	l.server = grpc.NewServer(grpc.Creds(credentials.NewTLS(l.config())), grpc.MaxRecvMsgSize(1<<20),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: 10 * time.Second}))
	discoveryv1.RegisterDiscoveryServer(l.server, l.impl)
	server := l.server
	go func() { _ = server.Serve(lis) }() // stopped by Down
}

// Down closes the listener and all of its connections.
func (l *Listener) Down() {
	l.server.Stop()
	_ = l.socket.Close() // Stop misses it if Serve has not started yet
}

func (l *Listener) config() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
		l.c.mu.Lock()
		defer l.c.mu.Unlock()
		config := &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{*l.c.cert}, NextProtos: []string{"h2"}}
		if l.mutual {
			config.ClientAuth, config.ClientCAs = tls.RequireAndVerifyClientCert, l.c.roots
		}
		return config, nil
	}}
}

type bootstrapServer struct {
	discoveryv1.UnimplementedDiscoveryServer
	c *Controller
}

func (s *bootstrapServer) Bootstrap(_ context.Context, r *discoveryv1.BootstrapRequest) (*discoveryv1.BootstrapResponse, error) {
	s.c.mu.Lock()
	answer := s.c.answer
	s.c.mu.Unlock()
	s.c.BootstrapRequests <- r
	return answer(r)
}
