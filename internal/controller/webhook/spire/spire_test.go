package spire_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/controller/webhook/spire"
	"aether.io/aether/test/framework/wait"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const name = "aether-controller-webhook.aether-system.svc"

// output is a log that may be read while it is written.
type output struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.b.String()
}

// rig runs a Source against a socket on which nothing listens yet.
type rig struct {
	*testing.T
	*spire.Source
	socket      string
	log         *output
	clockOffset atomic.Int64 // added to the clock, in nanoseconds
}

func start(t *testing.T) *rig {
	t.Helper()
	r := &rig{T: t, socket: socketPath(t), log: &output{}}
	s, err := spire.New(spire.Config{
		Socket: "unix://" + r.socket, ServerName: name, Log: slog.New(slog.NewTextHandler(r.log, nil)),
		Now: func() time.Time { return time.Now().Add(time.Duration(r.clockOffset.Load())) },
	})
	if err != nil {
		t.Fatal(err)
	}
	r.Source = s
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; !errors.Is(err, context.Canceled) {
			t.Errorf("Run = %v", err)
		}
	})
	return r
}

// awaitReason waits until Certificate fails with an error containing words.
func (r *rig) awaitReason(words string) {
	r.Helper()
	wait.For(r.T, "the reason is reported", func() error {
		_, err := r.Certificate()
		return wait.Expect(errors.Is(err, spire.ErrNone) && strings.Contains(err.Error(), words), "got %v, want %s", err, words)
	}, wait.Dump(r.log.String))
}

func errorText(err error) string {
	if err == nil {
		return "nothing"
	}
	return err.Error()
}

// awaitChange waits for a signal on Changed.
func (r *rig) awaitChange() {
	r.Helper()
	select {
	case <-r.Changed():
	case <-time.After(20 * time.Second):
		_, err := r.Certificate()
		r.Fatalf("no change was signaled; Certificate error: %s\nlog:\n%s", errorText(err), r.log)
	}
}

// serial performs a verified TLS handshake and returns the server certificate's serial number.
func (r *rig) serial() int64 {
	r.Helper()
	a, b := net.Pipe()
	server := tls.Server(a, &tls.Config{
		MinVersion: tls.VersionTLS13, GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return r.Certificate() },
	})
	client := tls.Client(b, &tls.Config{RootCAs: r.Roots().Pool(), ServerName: name, MinVersion: tls.VersionTLS13})
	shaken := make(chan error, 1)
	go func() { shaken <- server.HandshakeContext(r.Context()) }()
	err := client.HandshakeContext(r.Context())
	_ = b.Close()
	_ = a.Close()
	if other := <-shaken; err != nil {
		r.Fatalf("handshake: %v; the server: %v", err, other)
	}
	return client.ConnectionState().PeerCertificates[0].SerialNumber.Int64()
}

func hour() time.Time { return time.Now().Add(time.Hour) }

func TestAgentThatStartsLateIsUsed(t *testing.T) {
	r := start(t)
	r.awaitReason("no such file")
	if !r.Roots().IsZero() {
		t.Error("there are roots")
	}
	a, _ := startAgent(t, r.socket)
	ca := newAuthority(t)
	a.send(ca.svid(t, 7, hour(), []authority{ca}, name))
	r.awaitChange()
	if _, err := r.Certificate(); err != nil {
		t.Error(err)
	}
	if got := r.serial(); got != 7 {
		t.Errorf("certificate %d", got)
	}
}

func TestEachRotationIsServedAndSignaled(t *testing.T) {
	r := start(t)
	a, _ := startAgent(t, r.socket)
	first, second := newAuthority(t), newAuthority(t)
	for _, step := range []struct {
		serial int64
		by     authority
		roots  []authority
	}{
		{1, first, []authority{first}},
		{2, first, []authority{first}},
		{3, first, []authority{first, second}}, // the next root is announced
		{4, second, []authority{first, second}},
		{5, second, []authority{second}},
	} {
		a.send(step.by.svid(t, step.serial, hour(), step.roots, name))
		r.awaitChange()
		if got, roots := r.serial(), len(r.Roots().Certificates()); got != step.serial || roots != len(step.roots) {
			t.Errorf("certificate %d with %d roots, want %d with %d", got, roots, step.serial, len(step.roots))
		}
	}
}

func TestIdenticalUpdateIsIgnored(t *testing.T) {
	r := start(t)
	a, _ := startAgent(t, r.socket)
	ca := newAuthority(t)
	same := ca.svid(t, 1, hour(), []authority{ca}, name)
	a.send(same)
	r.awaitChange()
	a.send(same)
	a.send(ca.svid(t, 2, hour(), []authority{ca}, name)) // once this arrives, the duplicate has been processed
	r.awaitChange()
	if n := strings.Count(r.log.String(), `msg="webhook certificate from SPIRE"`); n != 2 {
		t.Errorf("%d certificates were logged, want 2:\n%s", n, r.log)
	}
}

func TestSVIDWithoutServerNameIsNotServed(t *testing.T) {
	r := start(t)
	a, _ := startAgent(t, r.socket)
	ca := newAuthority(t)
	a.send(ca.svid(t, 1, hour(), []authority{ca}, "another.aether-system.svc"))
	r.awaitReason("SVID " + id + " lacks the DNS name " + name + ": add it to the registration entry (dnsNames)")

	// Among several SVIDs, the one with the name is chosen.
	a.send(ca.svid(t, 2, hour(), []authority{ca}), ca.svid(t, 3, hour(), []authority{ca}, name))
	r.awaitChange()
	if got := r.serial(); got != 3 {
		t.Errorf("certificate %d", got)
	}

	// The last good certificate is served until it expires.
	a.send(ca.svid(t, 4, hour(), []authority{ca}))
	wait.Until(r.T, "the second SVID without the name is logged", func() bool {
		return strings.Count(r.log.String(), "no new webhook certificate") == 2
	}, wait.Dump(r.log.String))
	if got := r.serial(); got != 3 {
		t.Errorf("certificate %d", got)
	}
	r.clockOffset.Store(int64(2 * time.Hour))
	r.awaitReason("the last certificate expired at")
	r.awaitReason("lacks the DNS name")
}

func TestAgentErrorIsReturned(t *testing.T) {
	r := start(t)
	a, _ := startAgent(t, r.socket)
	a.answers <- status.Error(codes.PermissionDenied, "no identity issued")
	r.awaitReason("no identity issued")
}

func TestReconnectsAfterAgentRestart(t *testing.T) {
	r := start(t)
	a, stop := startAgent(t, r.socket)
	ca := newAuthority(t)
	a.send(ca.svid(t, 1, hour(), []authority{ca}, name))
	r.awaitChange()
	stop()
	wait.Contains(r.T, "no new webhook certificate", r.log.String)
	if _, err := r.Certificate(); err != nil {
		t.Errorf("the valid certificate is no longer served: %v", err)
	}
	a, _ = startAgent(t, r.socket)
	a.send(ca.svid(t, 2, hour(), []authority{ca}, name))
	r.awaitChange()
	if got := r.serial(); got != 2 {
		t.Errorf("certificate %d", got)
	}
}

// go-spiffe treats InvalidArgument as permanent and stops watching.
func TestRetriesAfterPermanentError(t *testing.T) {
	r := start(t)
	a, _ := startAgent(t, r.socket)
	a.answers <- status.Error(codes.InvalidArgument, "not like this")
	r.awaitReason("not like this")
	ca := newAuthority(t)
	a.send(ca.svid(t, 1, hour(), []authority{ca}, name))
	r.awaitChange()
}

func TestEmptyBundleIsRejected(t *testing.T) {
	r := start(t)
	a, _ := startAgent(t, r.socket)
	ca := newAuthority(t)
	a.send(ca.svid(t, 1, hour(), nil, name))
	r.awaitReason("is empty")
}

func TestInvalidConfigIsRejected(t *testing.T) {
	for socket, config := range map[string]spire.Config{
		"no server name":  {Socket: "unix:///run/agent.sock"},
		"workload socket": {Socket: "agent.sock", ServerName: name},
	} {
		if _, err := spire.New(config); err == nil || !strings.Contains(err.Error(), socket) {
			t.Errorf("%+v: %v, want %s", config, err, socket)
		}
	}
}
