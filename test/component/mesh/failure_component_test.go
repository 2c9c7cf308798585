//go:build component && linux

package mesh_test

import (
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"os"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/mesh/capture"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/proxy/lostpeer"
	"aether.io/aether/test/framework/keypair"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

func TestAnExpiredSVIDStopsTrafficUntilItIsRenewed(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	cart := r.service("cart", isHTTP, to.endpoint(echoPort))
	uri, err := url.Parse(to.identity)
	must.NoError(r.t, err)
	r.setSVID(to.identity, keypair.New(t, &x509.Certificate{
		URIs: []*url.URL{uri}, KeyUsage: x509.KeyUsageDigitalSignature, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(-time.Minute),
	}, r.ca))
	r.permissive = true // a fallback to plaintext would succeed
	r.sync()
	c := from.client(t, false)
	c.expect(http.StatusServiceUnavailable, http.MethodGet, cart.address, "")

	r.setSVID(to.identity, r.issue(r.ca, to.identity))
	r.sync()
	c.reaches(cart.address, to.name)
}

func TestADeadEndpointIsEjectedWithoutAnUpdate(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, live, dead := r.pod("web", "front"), r.pod("shop", "cart"), r.plainPod("shop", "dead")
	dead.identity = live.identity // listed as enrolled, but no Envoy listens
	live.serve(t, echoPort)
	cart := r.service("cart", isHTTP, live.endpoint(echoPort), dead.endpoint(echoPort))
	r.sync()
	c := from.client(t, false)
	wait.For(t, "the endpoint is ejected", func() error {
		if c.get(cart.address); r.stat("cluster.shop/cart/80.outlier_detection.ejections_enforced_total") == 0 {
			return errors.New("the dead endpoint was not ejected")
		}
		return nil
	})
}

func TestADestinationOutsideTheSetsGetsPlaintext(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, to := r.pod("web", "front"), r.pod("shop", "cart")
	to.serve(t, echoPort)
	r.permissive = true
	r.sync()
	must.NoError(r.t, from.table.Apply(capture.Rules{})) // the caller's node has not learned of the destination yet
	if from.client(t, false).get(to.address(echoPort)); r.stat("listener.inbound.downstream_cx_total") != 0 {
		t.Error("the connection went through Envoy")
	}
	must.NoError(r.t, to.table.Apply(capture.Rules{Strict: true}))
	if _, err := from.client(t, false).try(http.MethodGet, to.address(echoPort), ""); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("a strict pod answered with %v, want a refused connection", err)
	}
	r.sync()
	if from.client(t, false).get(to.address(echoPort)); r.stat("listener.inbound.downstream_cx_total") == 0 {
		t.Error("the connection bypassed Envoy after the sets were filled")
	}
}

// fill writes until the receiver's window is closed, and returns the number of bytes.
func fill(t *testing.T, s stream) (total int64) {
	t.Helper()
	for chunk := make([]byte, 1<<20); ; {
		_ = s.SetWriteDeadline(time.Now().Add(200 * time.Millisecond))
		n, err := s.Write(chunk)
		if total += int64(n); errors.Is(err, os.ErrDeadlineExceeded) && n == 0 {
			return total
		} else if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal(err)
		}
	}
}

// closeLostPeers runs that part of the agent until the test ends.
func (r *rig) closeLostPeers() {
	closer := must.Get(lostpeer.New(lostpeer.Config{
		AdminSocket: r.plane.AdminSocket(), Mesh: true, Log: slog.New(slog.NewTextHandler(r.t.Output(), nil)), Registerer: prometheus.NewRegistry(),
	}))(r.t)
	var running sync.WaitGroup
	running.Go(func() { _ = closer.Run(r.t.Context()) }) // returns only the context's error
	r.t.Cleanup(running.Wait)
}

func TestOnlyStreamsToALostPeerAreClosed(t *testing.T) {
	t.Parallel()
	r := newRig(t, plan.Config{})
	from, lost, slow, outside := r.pod("web", "front"), r.pod("shop", "lost"), r.pod("shop", "slow"), r.plainPod("shop", "outside")
	r.sync()
	connect := func(to *pod, port uint16) (client, server stream) {
		l := to.Listen(t, fmt.Sprint(":", port))
		client = from.dial(t, to.address(port))
		return client, accept(t, l)
	}
	r.closeLostPeers()
	uncaptured, _ := connect(outside, 3306)
	client, server := connect(lost, 3306)
	idleClient, idleServer := connect(lost, 3307)
	writer, reader := connect(slow, 3306)
	written := fill(t, writer)

	must.NoError(r.t, errors.Join(outside.Disconnect(), lost.Disconnect()))
	uncaptured.send("question")
	client.send("question")
	server.send("notification")
	for _, s := range []stream{client, server, idleClient, idleServer, uncaptured, reader} {
		must.NoError(t, s.SetDeadline(time.Now().Add(wait.DefaultTimeout)))
	}
	for _, s := range []stream{client, server, idleClient, idleServer} {
		s.ends()
	}

	uncaptured.send("still open")
	if n, err := io.CopyN(io.Discard, reader.Conn, written); err != nil {
		t.Errorf("the slow reader received %d of %d bytes: %v", n, written, err)
	}
}
