// Package ca implements the certificate authority that signs SVIDs and the controller's server
// certificates, and maintains the trust bundle. It loads the CA certificate and key from a Store and
// exposes the key to nothing else. Callers must authenticate a workload before calling Sign.
//
// When the stored CA changes, the authority starts a rotation (ADR 0052) and follows its state in a
// RecordStore. Package controller/rotation decides when the rotation advances.
package ca

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/identity/clientconn"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
)

// initialRetry is the first retry delay until a CA is loaded and published. It grows to Config.Poll.
const initialRetry = 250 * time.Millisecond

// DefaultBundleRefresh bounds the time that a kubelet with default settings takes to update a mounted
// ConfigMap.
const DefaultBundleRefresh = 3 * time.Minute

// Publisher distributes the trust bundle to clients.
type Publisher interface {
	// Publish replaces the published bundle. It is called on every poll of the store, and should write
	// nothing if b is already published.
	Publish(ctx context.Context, b svid.Bundle) error
}

// Config configures an Authority.
type Config struct {
	Store         Store                 // required
	Updater       Updater               // writes to Store; nil if the CA is managed externally
	Records       RecordStore           // if nil, the rotation state is kept only in memory
	Publisher     Publisher             // if nil, the trust bundle is available only through Roots
	TrustDomain   svid.TrustDomain      // required
	Lifetime      time.Duration         // lifetime of a generated CA; default 87600h
	SVIDTTL       time.Duration         // lifetime of SVIDs and server certificates; default 24h
	BundleRefresh time.Duration         // longest time until pods see a published trust bundle; default 3m
	Poll          time.Duration         // interval between reads of the store, halved during a rotation; default 2s
	OnFault       func(error)           // called by Run with each new value of Fault; must not block
	OnRestored    func(note string)     // called after the CA in use was written over a deleted or retired one; must not block
	Now           func() time.Time      // default time.Now
	Log           *slog.Logger          // default: none
	Registerer    prometheus.Registerer // default: no metrics
}

// Authority is a certificate authority. Its methods are safe for concurrent use.
type Authority struct {
	cfg     Config
	ready   chan struct{} // closed by Run when the first CA is in use and published
	wake    run.Signal    // requests an immediate refresh
	issues  prometheus.Counter
	clients clientconn.Tracker
	changed run.Broadcast // sent when the roots, issuers or step change

	mu        sync.Mutex                     // guards the fields below
	view      *view                          // never nil; has no signer until a CA is loaded
	published svid.Bundle                    // roots of the last successful Publish
	fault     error                          // error from the last refresh, if any
	servers   map[svid.ID]*serverCertificate // one entry per listener ID; never removed

	storage     sync.Mutex // held while using the stores; guards the fields below; acquired before mu
	stored      *stored    // last known good content of the Store; nil until one is loaded
	record      Record     // as last read
	absentSince time.Time  // when the Store was first found empty; zero while it has a CA
}

// New returns an authority that can sign once Run has loaded or created a CA.
func New(cfg Config) (*Authority, error) {
	if cfg.Store == nil || cfg.TrustDomain.IsZero() {
		return nil, errors.New("CA: a store and a trust domain are required")
	}
	if cfg.Lifetime < 0 || cfg.SVIDTTL < 0 || cfg.Poll < 0 || cfg.BundleRefresh < 0 {
		return nil, errors.New("CA: the lifetime, SVID TTL, bundle refresh time and poll interval must not be negative")
	}
	if cfg.Lifetime == 0 {
		cfg.Lifetime = 87600 * time.Hour
	}
	if cfg.SVIDTTL == 0 {
		cfg.SVIDTTL = 24 * time.Hour
	}
	if cfg.Poll == 0 {
		cfg.Poll = 2 * time.Second
	}
	if cfg.BundleRefresh == 0 {
		cfg.BundleRefresh = DefaultBundleRefresh
	}
	if cfg.Records == nil {
		cfg.Records = noRecords{}
	}
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	a := &Authority{
		cfg:     cfg,
		ready:   make(chan struct{}),
		wake:    run.NewSignal(),
		view:    &view{},
		servers: map[svid.ID]*serverCertificate{},
		issues: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "coxswain_discovery_svids_issued_total", Help: "SVIDs issued by the CA.",
		}),
	}
	if err := a.register(); err != nil {
		return nil, err
	}
	return a, nil
}

// Run loads the CA, or creates one if none exists, and then polls the store until ctx is done. If the
// stored CA becomes invalid, Run reports the error and keeps using the last known good CA. It always
// returns nil.
func (a *Authority) Run(ctx context.Context) error {
	retry := backoff.Jittered(min(initialRetry, a.cfg.Poll), a.cfg.Poll)
	_ = run.Loop(ctx, a.wake, func(ctx context.Context) (again time.Time) {
		err := a.refresh(ctx)
		if ctx.Err() != nil {
			return time.Time{}
		}
		a.report(err)
		a.clients.CloseUntrusted(a.Roots(), a.cfg.Log)
		wait := a.cfg.Poll
		if a.current().state.rotating() {
			wait /= 2
		}
		if err == nil {
			a.setReady()
		} else if !a.isReady() {
			wait = retry.Next()
		}
		return time.Now().Add(wait)
	})
	return nil // the loop only ever returns ctx.Err()
}

// TriggerRefresh makes Run reload the CA and publish the trust bundle immediately. It does not block.
func (a *Authority) TriggerRefresh() { a.wake.Send() }

// refresh reloads the CA and publishes the trust bundle. It publishes even if the reload fails.
func (a *Authority) refresh(ctx context.Context) error {
	a.storage.Lock()
	defer a.storage.Unlock()
	err := a.reload(ctx)
	if errors.Is(err, ErrConflict) { // another replica wrote first; the next refresh reads its record
		err = nil
	}
	if err == nil {
		now, target := a.cfg.Now(), a.stored.target()
		err = cmp.Or(target.checkExpiry(now), target.checkStart(now)) // the clock can step in both directions
	}
	roots := a.Roots()
	var unpublished error
	if a.cfg.Publisher != nil && !roots.IsZero() {
		unpublished = a.cfg.Publisher.Publish(ctx, roots)
	}
	switch {
	case unpublished != nil && err != nil:
		return fmt.Errorf("%w; publish trust bundle: %w", err, unpublished)
	case unpublished != nil:
		return fmt.Errorf("publish trust bundle: %w", unpublished)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.published = roots
	return err
}

// reload reads the rotation record and the CA, starts using them, and restores the record if it lacks
// state that this replica has. The caller must hold storage.
func (a *Authority) reload(ctx context.Context) error {
	// The record is read first, so that it is never newer than the CA that verifies it.
	record, recordErr := a.cfg.Records.Load(ctx)
	if recordErr != nil && a.stored == nil {
		return recordErr // starting without the record could drop a root that is still in use
	}
	materialErr := a.reloadMaterial(ctx)
	if a.stored == nil {
		return materialErr
	}
	a.record = record
	recorded := openRecord(record, a.stored.target())
	s := a.current().state.follow(a.stored, recorded, a.cfg.Now())
	a.use(s)
	if err := cmp.Or(materialErr, recordErr); err != nil {
		return err
	}
	if recorded == nil && (s.rotating() || len(s.Retired) > 0) || recorded != nil && recorded.Serial < s.Serial {
		return a.save(ctx, s)
	}
	return nil
}

// reloadMaterial updates stored if the Store has a valid CA that was not retired.
func (a *Authority) reloadMaterial(ctx context.Context) error {
	m, err := a.load(ctx)
	if err != nil {
		return err
	}
	a.absentSince = time.Time{}
	if a.stored != nil && m.Equal(a.stored.material) {
		a.stored.material = m // the version or the request may differ
		return nil
	}
	now := a.cfg.Now()
	s, err := parseMaterial(m, a.cfg.TrustDomain, now)
	if err != nil {
		return err
	}
	if retired := a.retiredIn(s); retired != nil {
		return a.replaceRetired(ctx, m.Version, retired)
	}
	if err := s.target().checkExpiry(now); err != nil && a.stored != nil && !a.stored.target().expired(now) {
		return err
	}
	a.stored = s
	if is := s.target(); !is.expired(now) {
		a.cfg.Log.Info("CA loaded", logkey.KeyID, fmt.Sprintf("%x", is.keyID), logkey.NotAfter, is.notAfter)
	}
	return nil
}

// load reads the store. It creates a CA only if none is stored and this process has never loaded one.
// If replicas race to create it, the first wins and the others load that CA.
func (a *Authority) load(ctx context.Context) (Material, error) {
	m, err := a.cfg.Store.Load(ctx)
	if !errors.Is(err, ErrAbsent) {
		return m, err
	}
	if a.stored != nil {
		return a.restoreDeleted(ctx, err)
	}
	m, err = create(a.cfg.TrustDomain, a.cfg.Lifetime, a.cfg.Now())
	if err != nil {
		return Material{}, err
	}
	err = a.cfg.Store.Create(ctx, m)
	switch {
	case errors.Is(err, ErrExists):
		return a.cfg.Store.Load(ctx)
	case err != nil:
		return Material{}, err
	}
	a.cfg.Log.Info("CA created")
	return a.cfg.Store.Load(ctx)
}

// use puts a rotation state into effect. The caller must hold storage.
func (a *Authority) use(s state) {
	v := a.current().next(s, a.stored, a.cfg.BundleRefresh, a.cfg.Now())
	a.mu.Lock()
	defer a.mu.Unlock()
	if v.differs(a.view) {
		a.changed.Send()
	}
	a.view = v
}

// report records the result of a refresh. It logs and calls OnFault only when the error changes or
// clears.
func (a *Authority) report(err error) {
	a.mu.Lock()
	old := a.fault
	a.fault = err
	a.mu.Unlock()
	if err == nil && old == nil || err != nil && old != nil && old.Error() == err.Error() {
		return
	}
	if a.cfg.OnFault != nil {
		a.cfg.OnFault(err)
	}
	switch {
	case err != nil:
		if a.CanServe() {
			a.cfg.Log.Error("could not reload or publish the CA; continuing with the last known good CA", logkey.Error, err)
		} else {
			a.cfg.Log.Error("no usable CA; retrying", logkey.Error, err)
		}
	default:
		a.cfg.Log.Info("CA error resolved")
	}
}

func (a *Authority) setReady() {
	if !a.isReady() {
		close(a.ready)
	}
}

func (a *Authority) isReady() bool {
	select {
	case <-a.ready:
		return true
	default:
		return false
	}
}

// Ready returns a channel that is closed once the authority can sign and its trust bundle is
// published. Do not open the discovery listeners before then.
func (a *Authority) Ready() <-chan struct{} { return a.ready }

// Roots returns the trust bundle for verifying peers. It is empty until a CA is loaded.
func (a *Authority) Roots() svid.Bundle { return a.current().roots }

// Changed returns a channel that is closed when the roots, an issuer or the rotation step next
// change. Call it before reading them, so that no change is missed.
func (a *Authority) Changed() <-chan struct{} { return a.changed.Next() }

// Fault returns the error from the last attempt to load and publish the CA, or nil. Despite an error,
// the authority may still sign with its last known good CA.
func (a *Authority) Fault() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.fault
}

// CanServe reports whether a CA is loaded that is valid now, regardless of Fault.
func (a *Authority) CanServe() bool {
	now := a.cfg.Now()
	is, err := usable(a.serverIssuer(), now)
	return err == nil && is.checkStart(now) == nil
}

// Usable returns an error if no CA has been loaded and published yet, if the CA has expired, or if
// this replica must not sign yet because it lacks the key of the previous CA.
func (a *Authority) Usable() error {
	_, err := a.current().usableSigner(a.cfg.Now())
	if fault := a.Fault(); fault != nil && (err != nil || !a.isReady()) {
		return fault
	}
	if err == nil && !a.isReady() {
		return fmt.Errorf("%w: the trust bundle is not published yet", svid.ErrUnusable)
	}
	return err
}

// Sign issues an SVID for an identity that the caller has authenticated. It returns svid.ErrUnusable
// if the CA is missing or expired, svid.ErrWeakKey for an unsupported key, and svid.ErrTrustDomain for
// an ID in another trust domain.
func (a *Authority) Sign(ctx context.Context, req svid.Request) (svid.Issued, error) {
	if err := ctx.Err(); err != nil {
		return svid.Issued{}, err
	}
	if !req.ID.MemberOf(a.cfg.TrustDomain) {
		return svid.Issued{}, fmt.Errorf("sign %s: %w", req.ID, svid.ErrTrustDomain)
	}
	if err := svid.CheckKey(req.PublicKey); err != nil {
		return svid.Issued{}, fmt.Errorf("sign %s: %w", req.ID, err)
	}
	now := a.cfg.Now()
	is, err := a.current().usableSigner(now)
	if err != nil {
		return svid.Issued{}, fmt.Errorf("sign %s: %w", req.ID, err)
	}
	leaf, err := is.sign(req, a.cfg.SVIDTTL, now)
	if err != nil {
		return svid.Issued{}, fmt.Errorf("sign %s: %w", req.ID, err)
	}
	a.issues.Inc()
	return is.issued(leaf), nil
}

func (a *Authority) current() *view {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.view
}

func usable(is *issuer, now time.Time) (*issuer, error) {
	switch {
	case is == nil:
		return nil, fmt.Errorf("%w: no CA is loaded", svid.ErrUnusable)
	case is.expired(now):
		return nil, fmt.Errorf("%w: %w", svid.ErrUnusable, ErrExpired)
	}
	return is, nil
}
