package localsecret

import (
	"context"
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/spiffe/go-spiffe/v2/svid/x509svid"
	"github.com/spiffe/go-spiffe/v2/workloadapi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"aether.io/aether/internal/discovery/identity"
	"aether.io/aether/internal/identity/spireapi"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// SPIREConfig configures a SPIRE source. All fields are required.
type SPIREConfig struct {
	Socket      string // the Workload API, as unix:///path
	TrustDomain svid.TrustDomain
	Identity    *identity.Source // its SVID names the proxy's namespace and ServiceAccount
	Log         *slog.Logger
}

// SPIRE is the Source for SPIRE's Workload API. It is safe for concurrent use.
type SPIRE struct {
	c       SPIREConfig
	changed run.Broadcast

	mu          sync.Mutex               // guards the fields below
	answer      *workloadapi.X509Context // nil unless the stream works
	denied      bool                     // SPIRE denied a working stream, and has not answered since
	credentials Credentials
	failure     error
	logged      run.LastError
}

// NewSPIRE returns a SPIRE source. It does no I/O.
func NewSPIRE(c SPIREConfig) *SPIRE {
	return &SPIRE{c: c, failure: errors.New("the SPIRE agent has not answered yet")}
}

// Current implements Source.
func (s *SPIRE) Current() Credentials {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.credentials
}

// Changed implements Source. It also signals changes of Err.
func (s *SPIRE) Changed() <-chan struct{} { return s.changed.Next() }

// Err returns why the proxy gets no SVIDs from SPIRE, or nil.
func (s *SPIRE) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failure
}

// Run watches SPIRE until ctx is done.
func (s *SPIRE) Run(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer stop()
	tasks.Go(func() { // SPIRE can answer before the proxy knows its ServiceAccount
		for ctx.Err() == nil {
			changed := s.c.Identity.Changed()
			s.mu.Lock()
			if s.answer != nil {
				s.set(s.choose())
			}
			s.mu.Unlock()
			select {
			case <-ctx.Done():
			case <-changed:
			}
		}
	})
	return spireapi.Watch(ctx, s.c.Socket, watcher{s})
}

// watcher implements workloadapi.X509ContextWatcher.
type watcher struct{ *SPIRE }

// OnX509ContextUpdate implements workloadapi.X509ContextWatcher.
func (w watcher) OnX509ContextUpdate(answer *workloadapi.X509Context) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.answer, w.denied = answer, false
	w.set(w.choose())
}

// OnX509ContextWatchError implements workloadapi.X509ContextWatcher. SPIRE also denies a working stream
// while it replaces the SVIDs of a tainted CA, and a new stream while it cannot reach the kubelet. The entry
// therefore counts as deleted only after both denials.
func (w watcher) OnX509ContextWatchError(err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	credentials, streaming := w.credentials, w.answer != nil
	w.answer = nil
	switch s := status.Convert(err); {
	case s.Code() == codes.Canceled || errors.Is(err, context.Canceled):
	case s.Code() == codes.PermissionDenied && streaming:
		w.denied = true
	case s.Code() == codes.PermissionDenied:
		if w.denied {
			credentials = Credentials{Revoked: true}
		}
		w.set(credentials, fmt.Errorf("SPIRE has no registration entry for the proxy; create one for %s", w.describeID()))
	default:
		w.set(credentials, fmt.Errorf("the SPIRE agent does not answer; check that it runs on the node: %s", s.Message()))
	}
}

// id returns the proxy's SPIFFE ID in the mesh, or "" until the controller has issued an SVID.
func (s *SPIRE) id() string {
	if own := s.c.Identity.Current(); own != nil {
		return s.c.TrustDomain.IDString() + own.ID().Path()
	}
	return ""
}

func (s *SPIRE) describeID() string {
	if id := s.id(); id != "" {
		return id
	}
	return s.c.TrustDomain.IDString() + "/ns/NAMESPACE/sa/SERVICEACCOUNT"
}

// choose selects the proxy's SVID from SPIRE's answer. A proxy that restarts while the controller is down
// does not know its ServiceAccount, and accepts an SVID only if there is no choice.
func (s *SPIRE) choose() (Credentials, error) {
	id, offered := s.id(), s.answer.SVIDs
	i := slices.IndexFunc(offered, func(o *x509svid.SVID) bool {
		return o.ID.String() == id || id == "" && len(offered) == 1 && o.ID.MemberOf(s.c.TrustDomain)
	})
	if i < 0 {
		var ids []string
		for _, o := range offered {
			ids = append(ids, o.ID.String())
		}
		return Credentials{Revoked: id != ""}, fmt.Errorf("the mesh needs the SPIFFE ID %s; check spire.trustDomain and add a registration entry, because SPIRE gives the proxy only %s",
			s.describeID(), strings.Join(ids, ", "))
	}
	bundle, err := s.answer.Bundles.GetX509BundleForTrustDomain(s.c.TrustDomain)
	if err != nil {
		return s.credentials, fmt.Errorf("read SPIRE's trust bundle: %w", err)
	}
	pair := &tls.Certificate{PrivateKey: offered[i].PrivateKey, Leaf: offered[i].Certificates[0]}
	for _, c := range offered[i].Certificates {
		pair.Certificate = append(pair.Certificate, c.Raw)
	}
	return Credentials{Certificate: pair, Roots: svid.NewBundle(bundle.X509Authorities()...)}, nil
}

// set publishes a result. The caller holds s.mu.
func (s *SPIRE) set(c Credentials, err error) {
	if s.logged.Changed(err) && err != nil {
		s.c.Log.Warn("no new mesh SVID from SPIRE", logkey.Error, err)
	}
	if last := s.credentials.Certificate; c.Certificate != nil && (last == nil || !last.Leaf.Equal(c.Certificate.Leaf)) {
		s.c.Log.Info("mesh SVID from SPIRE", logkey.Identity, c.Certificate.Leaf.URIs[0].String(),
			logkey.KeyID, hex.EncodeToString(c.Certificate.Leaf.AuthorityKeyId), logkey.NotAfter, c.Certificate.Leaf.NotAfter)
	}
	s.credentials, s.failure = c, err
	s.changed.Send()
}
