package roster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/controller/ha"
	"aether.io/aether/internal/controller/quarantine"
	"aether.io/aether/internal/discovery/dial"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
)

const (
	minRetry = 100 * time.Millisecond
	maxRetry = time.Second
	// firstUpdateTimeout bounds the time from dialing to the first update.
	firstUpdateTimeout = 10 * time.Second
	// maxUpdate is the size limit of an update in bytes. A client takes about 700 bytes in the first one.
	maxUpdate = 256 << 20
)

var errNoUpdate = fmt.Errorf("no report within %s; check that network policies allow connections between controller pods", firstUpdateTimeout)

// follow receives one replica's reports until ctx is done. Streams end routinely, for example when a
// certificate expires, so a replica counts as lost only when a new stream cannot be opened.
func (r *Roster) follow(ctx context.Context, p *peer, at ha.Endpoint) {
	defer r.lose(p, at.Name, nil)
	retry := backoff.Jittered(minRetry, maxRetry)
	for {
		reported, err := r.receive(ctx, p, at)
		switch {
		case ctx.Err() != nil:
			return
		case reported:
			retry.Reset()
		default:
			r.lose(p, at.Name, err)
		}
		if retry.Wait(ctx) != nil {
			return
		}
	}
}

// receive opens one stream and applies its updates until it ends. reported is true if there were any.
func (r *Roster) receive(ctx context.Context, p *peer, at ha.Endpoint) (reported bool, err error) {
	endpoint, err := dial.ParseEndpoint("https://" + at.Address)
	if err != nil {
		return false, err
	}
	roots := r.c.CA.Roots()
	conn, err := dial.New(endpoint, r.clientTLS(roots), nil)
	if err != nil {
		return false, err
	}
	defer conn.Close()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer start(ctx, func(ctx context.Context) { r.watchRoots(ctx, roots, cancel) })()
	timeout := time.AfterFunc(firstUpdateTimeout, func() { cancel(errNoUpdate) })
	defer timeout.Stop()

	rpc, err := discoveryv1.NewDiscoveryClient(conn).Roster(ctx, &discoveryv1.RosterRequest{Replica: at.Name}, grpc.MaxCallRecvMsgSize(maxUpdate))
	for err == nil {
		var m *discoveryv1.RosterUpdate
		if m, err = rpc.Recv(); err == nil {
			timeout.Stop()
			if err := r.apply(p, at.Name, m, !reported); err != nil {
				return false, fmt.Errorf("invalid report: %w", err)
			}
			reported = true
		}
	}
	switch {
	case ctx.Err() != nil:
		return reported, context.Cause(ctx)
	case status.Code(err) == codes.Unimplemented:
		return reported, errUnsupported
	}
	return reported, conn.Explain(err)
}

// apply passes one update to the pipeline and the snapshot cache.
func (r *Roster) apply(p *peer, name string, m *discoveryv1.RosterUpdate, first bool) error {
	report, err := decodeReport(m)
	if err != nil {
		return err
	}
	report.Full = first
	if m.GetQuarantine() != nil {
		findings, err := decodeFindings(m.GetQuarantine(), name)
		if err != nil { // a newer replica may support more route kinds
			r.c.Log.Warn("ignoring unreadable quarantine entries of another replica", logkey.Replica, name, logkey.Error, err)
		}
		r.c.Quarantine.Adopt(name, findings)
	}
	if first || len(report.Clients) > 0 {
		r.c.Clients.Merge(name, report)
	}

	trust := decodeTrust(m.GetTrust())
	r.mu.Lock()
	was, before := p.connected, p.trust
	p.connected, p.trust, p.err, p.warned = true, trust, "", false
	r.mu.Unlock()
	if !was {
		r.c.Log.Info("receiving reports from another replica", logkey.Replica, name)
	}
	if !was || !slices.Equal(before.Roots, trust.Roots) || before.SignerKeyID != trust.SignerKeyID || before.ServerKeyID != trust.ServerKeyID {
		r.c.OnChange()
	}
	return nil
}

// lose records that a replica does not report. err is nil if it is no longer listed.
func (r *Roster) lose(p *peer, name string, err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	r.mu.Lock()
	was, before, ready := p.connected, p.err, p.Ready
	p.connected, p.trust, p.err = false, fleet.Trust{}, text
	warn := err != nil && ready && !p.warned
	p.warned = p.warned || warn
	r.mu.Unlock()
	if was {
		r.c.Clients.Merge(name, fleet.Report{Full: true})
		r.c.Quarantine.Adopt(name, quarantine.Findings{})
	}
	if warn {
		r.c.Log.Warn("cannot receive reports from another replica; statuses do not cover its proxies", logkey.Replica, name, logkey.Error, err)
	}
	if was || before != text {
		r.c.OnChange()
	}
}

// clientTLS presents this replica's certificate, and accepts only a server with the same SPIFFE ID.
func (r *Roster) clientTLS(roots svid.Bundle) *tls.Config {
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return r.c.Certificate() },
		InsecureSkipVerify:   true, //nolint:gosec // an SVID has no host name; VerifyConnection checks the chain and the SPIFFE ID
		VerifyConnection: func(cs tls.ConnectionState) error {
			leaf, intermediates := cs.PeerCertificates[0], x509.NewCertPool()
			for _, c := range cs.PeerCertificates[1:] {
				intermediates.AddCert(c)
			}
			if _, err := leaf.Verify(x509.VerifyOptions{Roots: roots.Pool(), Intermediates: intermediates}); err != nil {
				return err
			}
			server, err := svid.PeerFromCertificate(r.c.ID.TrustDomain(), leaf)
			if err == nil && (server.ID != r.c.ID || !server.Pod.IsZero()) {
				err = fmt.Errorf("the server is %s, not a controller", server.ID)
			}
			return err
		},
	}
}
