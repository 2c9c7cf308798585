// Package spireagent is an in-process stand-in for a SPIRE agent. It serves the X.509 parts of the
// Delegated Identity API and the Workload API on one socket. test/e2e/spire tests the real agent.
package spireagent

import (
	"context"
	"crypto/x509"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spiffe/go-spiffe/v2/proto/spiffe/workload"
	delegatedv1 "github.com/spiffe/spire-api-sdk/proto/spire/api/agent/delegatedidentity/v1"
	"github.com/spiffe/spire-api-sdk/proto/spire/api/types"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/test/framework/keypair"
)

const (
	// TrustDomain is the agent's trust domain.
	TrustDomain = "spire.test"
	// Caller is the one selector of every caller of the Workload API.
	Caller = "unix:caller"
)

// ID returns the SPIFFE ID of a ServiceAccount.
func ID(namespace, account string) string {
	return "spiffe://" + TrustDomain + "/ns/" + namespace + "/sa/" + account
}

// Agent is a SPIRE agent with its server's CA and registration entries. It is safe for concurrent use.
type Agent struct {
	delegatedv1.UnimplementedDelegatedIdentityServer
	workload.UnimplementedSpiffeWorkloadAPIServer
	Address string // unix:///path

	t       testing.TB
	serving sync.WaitGroup

	mu           sync.Mutex // guards the fields below
	server       *grpc.Server
	roots        []*keypair.Pair // the last is the newest
	signer       *keypair.Pair
	entries      []entry
	unauthorized bool
	changed      chan struct{} // closed and replaced at each change
	tainted      bool          // the entries have no SVIDs
	waiting      chan struct{} // capacity 1; a new stream sends when it waits for SVIDs
}

// entry applies to a workload that has all of its selectors.
type entry struct {
	id        string
	selectors []string
	svid      *keypair.Pair
}

// New starts an agent without entries. It stops when the test ends.
func New(t testing.TB) *Agent {
	t.Helper()
	dir, err := os.MkdirTemp("", "sp") //nolint:usetesting // Unix socket paths are limited to 107 bytes
	if err != nil {
		t.Fatal(err)
	}
	a := &Agent{Address: "unix://" + filepath.Join(dir, "agent.sock"), t: t, changed: make(chan struct{}), waiting: make(chan struct{}, 1)}
	t.Cleanup(func() {
		a.Stop()
		_ = os.RemoveAll(dir)
	})
	a.Prepare()
	a.Activate()
	a.Start()
	return a
}

// Start serves again after Stop.
func (a *Agent) Start() {
	l, err := new(net.ListenConfig).Listen(context.Background(), "unix", strings.TrimPrefix(a.Address, "unix://"))
	if err != nil {
		a.t.Fatal(err)
	}
	server := grpc.NewServer()
	delegatedv1.RegisterDelegatedIdentityServer(server, a)
	workload.RegisterSpiffeWorkloadAPIServer(server, a)
	a.edit(func() { a.server = server })
	a.serving.Go(func() { _ = server.Serve(l) }) // ended by Stop
}

// Stop closes the socket and all streams.
func (a *Agent) Stop() {
	a.mu.Lock()
	server := a.server
	a.mu.Unlock()
	if server != nil {
		server.Stop()
	}
	a.serving.Wait()
}

func (a *Agent) edit(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
	close(a.changed)
	a.changed = make(chan struct{})
}

// Register adds an entry. Selectors have the form type:value.
func (a *Agent) Register(id string, selectors ...string) {
	a.edit(func() { a.entries = append(a.entries, entry{id, selectors, a.issue(id)}) })
}

// Unregister deletes the entries that have a selector.
func (a *Agent) Unregister(selector string) {
	a.edit(func() {
		a.entries = slices.DeleteFunc(a.entries, func(e entry) bool { return slices.Contains(e.selectors, selector) })
	})
}

// Authorize sets whether the caller is an authorized delegate.
func (a *Agent) Authorize(authorized bool) { a.edit(func() { a.unauthorized = !authorized }) }

// Prepare adds a new CA to the bundle.
func (a *Agent) Prepare() {
	a.edit(func() {
		a.roots = append(a.roots, keypair.Authority(a.t, "SPIRE "+strings.Repeat("I", len(a.roots)+1), nil))
	})
}

// Taint drops all SVIDs until Activate is called. As in SPIRE, open streams then find no entry, and new
// streams wait. Taint returns once a new stream is waiting.
func (a *Agent) Taint() {
	a.t.Helper()
	a.edit(func() { a.tainted = true })
	select {
	case <-a.waiting:
	case <-time.After(time.Minute):
		a.t.Fatal("the client did not open a new stream after losing its SVID")
	}
}

// Activate replaces all SVIDs with ones of the newest CA.
func (a *Agent) Activate() {
	a.edit(func() {
		a.signer, a.tainted = a.roots[len(a.roots)-1], false
		for i, e := range a.entries {
			a.entries[i].svid = a.issue(e.id)
		}
	})
}

// Retire removes all CAs but the signer from the bundle.
func (a *Agent) Retire() { a.edit(func() { a.roots = []*keypair.Pair{a.signer} }) }

// Signer returns the certificate of the CA that signs.
func (a *Agent) Signer() *x509.Certificate {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.signer.Cert
}

// Issue returns an SVID for a peer that does not use the agent.
func (a *Agent) Issue(id string) *keypair.Pair {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.issue(id)
}

func (a *Agent) issue(id string) *keypair.Pair {
	uri, err := url.Parse(id)
	if err != nil {
		a.t.Fatal(err)
	}
	return keypair.New(a.t, &x509.Certificate{
		URIs: []*url.URL{uri}, KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, a.signer)
}

func (a *Agent) matching(selectors []string) []entry {
	return slices.DeleteFunc(slices.Clone(a.entries), func(e entry) bool {
		return a.tainted || slices.ContainsFunc(e.selectors, func(s string) bool { return !slices.Contains(selectors, s) })
	})
}

func (a *Agent) bundle() (der []byte) {
	for _, root := range a.roots {
		der = append(der, root.Cert.Raw...)
	}
	return der
}

// awaitSVIDs delays a new stream while the entries have no SVIDs.
func (a *Agent) awaitSVIDs(ctx context.Context) {
	for ctx.Err() == nil {
		a.mu.Lock()
		tainted, changed := a.tainted, a.changed
		a.mu.Unlock()
		if !tainted {
			return
		}
		select {
		case a.waiting <- struct{}{}:
		default: // another stream has already reported it
		}
		select {
		case <-ctx.Done():
		case <-changed:
		}
	}
}

// serve sends an answer at once and after each change. It calls answer with a.mu held.
func serve[T any](ctx context.Context, a *Agent, send func(T) error, answer func() (T, error)) error {
	for {
		a.mu.Lock()
		m, err := answer()
		changed := a.changed
		a.mu.Unlock()
		if err == nil {
			err = send(m)
		}
		if err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		}
	}
}

func (a *Agent) checkDelegate() error {
	if a.unauthorized {
		return status.Error(codes.PermissionDenied, "not a delegate")
	}
	return nil
}

// SubscribeToX509SVIDs answers with an empty list if no entry matches, as SPIRE does.
func (a *Agent) SubscribeToX509SVIDs(req *delegatedv1.SubscribeToX509SVIDsRequest, stream delegatedv1.DelegatedIdentity_SubscribeToX509SVIDsServer) error {
	var selectors []string
	for _, s := range req.GetSelectors() {
		selectors = append(selectors, s.GetType()+":"+s.GetValue())
	}
	a.awaitSVIDs(stream.Context())
	return serve(stream.Context(), a, stream.Send, func() (*delegatedv1.SubscribeToX509SVIDsResponse, error) {
		m := &delegatedv1.SubscribeToX509SVIDsResponse{}
		for _, e := range a.matching(selectors) {
			m.X509Svids = append(m.X509Svids, &delegatedv1.X509SVIDWithKey{
				X509Svid: &types.X509SVID{CertChain: [][]byte{e.svid.Cert.Raw}}, X509SvidKey: e.svid.KeyDER(a.t),
			})
		}
		return m, a.checkDelegate()
	})
}

// SubscribeToX509Bundles sends the bundle of TrustDomain.
func (a *Agent) SubscribeToX509Bundles(_ *delegatedv1.SubscribeToX509BundlesRequest, stream delegatedv1.DelegatedIdentity_SubscribeToX509BundlesServer) error {
	return serve(stream.Context(), a, stream.Send, func() (*delegatedv1.SubscribeToX509BundlesResponse, error) {
		return &delegatedv1.SubscribeToX509BundlesResponse{CaCertificates: map[string][]byte{"spiffe://" + TrustDomain: a.bundle()}}, a.checkDelegate()
	})
}

// FetchX509SVID ends with PERMISSION_DENIED if no entry matches, as SPIRE does.
func (a *Agent) FetchX509SVID(_ *workload.X509SVIDRequest, stream grpc.ServerStreamingServer[workload.X509SVIDResponse]) error {
	a.awaitSVIDs(stream.Context())
	return serve(stream.Context(), a, stream.Send, func() (*workload.X509SVIDResponse, error) {
		m := &workload.X509SVIDResponse{}
		for _, e := range a.matching([]string{Caller}) {
			m.Svids = append(m.Svids, &workload.X509SVID{SpiffeId: e.id, X509Svid: e.svid.Cert.Raw, X509SvidKey: e.svid.KeyDER(a.t), Bundle: a.bundle()})
		}
		if len(m.Svids) == 0 {
			return nil, status.Error(codes.PermissionDenied, "no identity issued")
		}
		return m, nil
	})
}
