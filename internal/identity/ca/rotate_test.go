package ca_test

import (
	"bytes"
	"context"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/identity/ca"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/process/connlimit"
)

var errCrashed = errors.New("the process has crashed")

// cluster is an in-memory Secret and trust bundle ConfigMap. Tests drive its replicas from one goroutine.
type cluster struct {
	*testing.T
	secret    ca.Material
	configMap ca.Record
	versions  int
	writes    int // number of writes that still succeed; negative means all
}

func newCluster(t *testing.T) *cluster { return &cluster{T: t, writes: -1} }

// write returns the version for a write.
func (c *cluster) write() (string, error) {
	if c.writes == 0 {
		return "", errCrashed
	}
	c.writes--
	c.versions++
	return strconv.Itoa(c.versions), nil
}

// set replaces the Secret, as an operator would.
func (c *cluster) set(m ca.Material) {
	m.Version, _ = c.write()
	c.secret = m
}

type secretStore struct{ *cluster }

func (s secretStore) Load(context.Context) (ca.Material, error) {
	if s.secret.Version == "" {
		return ca.Material{}, ca.ErrAbsent
	}
	return s.secret, nil
}

func (s secretStore) Create(ctx context.Context, m ca.Material) error { return s.Update(ctx, m) }

func (s secretStore) Update(_ context.Context, m ca.Material) (err error) {
	if m.Version != s.secret.Version {
		return ca.ErrConflict
	}
	if m.Version, err = s.write(); err == nil {
		s.secret = m
	}
	return err
}

type recordStore struct{ *cluster }

func (s recordStore) Load(context.Context) (ca.Record, error) { return s.configMap, nil }

func (s recordStore) Save(_ context.Context, old ca.Record, text []byte) error {
	if old.Version != s.configMap.Version || old.UID == "" {
		return ca.ErrConflict
	}
	version, err := s.write()
	if err == nil {
		s.configMap.Text, s.configMap.Version = text, version
	}
	return err
}

func (s recordStore) Recreate(_ context.Context, old ca.Record, text []byte, _ svid.Bundle) error {
	if old.Version != s.configMap.Version {
		return ca.ErrConflict
	}
	if _, err := s.write(); err != nil {
		return err
	}
	s.configMap = ca.Record{}
	version, err := s.write()
	if err == nil {
		s.configMap = ca.Record{Text: text, UID: "uid-" + version, Version: version}
	}
	return err
}

// Publish creates the ConfigMap if it is missing.
func (s recordStore) Publish(context.Context, svid.Bundle) error {
	if s.configMap.UID != "" {
		return nil
	}
	version, err := s.write()
	if err == nil {
		s.configMap = ca.Record{UID: "uid-" + version, Version: version}
	}
	return err
}

const (
	auto     = true
	external = false
)

// replica starts an authority that reads the stores only when the test refreshes it.
func (c *cluster) replica(writable bool) *ca.Authority {
	c.Helper()
	cfg := ca.Config{Store: secretStore{c}, Records: recordStore{c}, Publisher: recordStore{c}, TrustDomain: domain(c), Lifetime: 300 * time.Hour}
	if writable {
		cfg.Updater = secretStore{c}
	}
	a, err := ca.New(cfg)
	if err != nil {
		c.Fatal(err)
	}
	if err := a.Refresh(c.Context()); err != nil && !errors.Is(err, ca.ErrExpired) {
		c.Fatal(err)
	}
	return a
}

func (c *cluster) refresh(replicas ...*ca.Authority) {
	c.Helper()
	for _, a := range replicas {
		if err := a.Refresh(c.Context()); err != nil {
			c.Fatal(err)
		}
	}
}

func (c *cluster) begin(a *ca.Authority) {
	c.Helper()
	if err := a.Begin(c.Context(), a.Rotation()); err != nil {
		c.Fatal(err)
	}
}

// supply stores a new self-signed CA.
func (c *cluster) supply() *authority {
	made := makeCA(c, nil, newKey(c, elliptic.P256()), nil)
	c.set(made.material(c))
	return made
}

// newSVID returns the chain of a new SVID.
func (c *cluster) newSVID(a *ca.Authority) [][]byte {
	c.Helper()
	_, out := issue(c, a, svid.Request{ID: controller(c), PublicKey: newKey(c, elliptic.P256()).Public()})
	return out.Chain
}

// verifies reports whether a's roots verify a chain.
func verifies(a *ca.Authority, chain [][]byte) bool {
	certs, err := x509.ParseCertificates(slices.Concat(chain...))
	if err != nil {
		return false
	}
	_, err = certs[0].Verify(x509.VerifyOptions{Roots: a.Roots().Pool(), Intermediates: svid.NewBundle(certs[1:]...).Pool()})
	return err == nil
}

// expect checks the step, the issuers of new certificates and the trusted CAs of each replica.
func (c *cluster) expect(step ca.Step, signer, server ca.Info, trusted []ca.Info, replicas ...*ca.Authority) {
	c.Helper()
	var roots []string
	for _, info := range trusted {
		roots = append(roots, info.Root)
	}
	slices.Sort(roots)
	want := fmt.Sprint(step, " ", signer.KeyID, " ", server.KeyID, " ", slices.Compact(roots))
	for i, a := range replicas {
		_, issued := issue(c, a, svid.Request{ID: controller(c), PublicKey: newKey(c, elliptic.P256()).Public()})
		cert, err := a.ServerTLS(controller(c)).GetCertificate(nil)
		if err != nil {
			c.Fatal(err)
		}
		got := fmt.Sprintf("%s %s %x %v", a.Rotation().Step, issued.KeyID, cert.Leaf.AuthorityKeyId, a.Roots().Fingerprints())
		trust := a.Trust()
		if reported := fmt.Sprint(step, " ", trust.SignerKeyID, " ", trust.ServerKeyID, " ", trust.Roots); got != want || reported != want {
			c.Fatalf("replica %d:\n     has %s\n reports %s\n    want %s", i, got, reported, want)
		}
	}
}

func (c *cluster) keys(a *ca.Authority) [][]byte {
	c.Helper()
	keys, err := a.Derive("test")
	if err != nil {
		c.Fatal(err)
	}
	return keys
}

func (c *cluster) canDecrypt(a *ca.Authority, key []byte) bool {
	return slices.ContainsFunc(c.keys(a), func(k []byte) bool { return bytes.Equal(k, key) })
}

func TestRotationFollowsTheSteps(t *testing.T) {
	for name, writable := range map[string]bool{"auto": auto, "external": external} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.supply()
			leader, follower := c.replica(writable), c.replica(writable)
			old, oldSVID, dataKey := leader.Rotation().Target, c.newSVID(leader), c.keys(leader)[0]
			if writable {
				c.begin(leader)
			} else {
				c.supply()
			}
			secret := c.secret.Version
			c.refresh(follower, leader)
			next := leader.Rotation().Target
			both := []ca.Info{old, next}
			for _, want := range []struct {
				step           ca.Step
				signer, server ca.Info
				trusted        []ca.Info
			}{{ca.StepPrepare, old, old, both}, {ca.StepSign, next, old, both}, {ca.StepSwitch, next, next, both}, {ca.StepIdle, next, next, both[1:]}} {
				advanceTo(t, leader, want.step)
				c.refresh(follower)
				replicas := []*ca.Authority{leader, follower}
				if writable {
					replicas = append(replicas, c.replica(writable))
				}
				c.expect(want.step, want.signer, want.server, want.trusted, replicas...)
				for i, a := range replicas {
					if !c.canDecrypt(a, dataKey) {
						t.Errorf("step %s: replica %d cannot decrypt the data of the previous step", want.step, i)
					}
				}
				if dataKey = c.keys(leader)[0]; !c.canDecrypt(c.replica(writable), dataKey) {
					t.Errorf("step %s: a new replica cannot decrypt", want.step)
				}
			}
			if verifies(follower, oldSVID) || len(c.keys(follower)) != 1 || len(c.secret.NextKey) > 0 || !writable && c.secret.Version != secret {
				t.Error("the previous CA is still present, or an external Secret was written")
			}
		})
	}
}

func TestRotationContinuesAfterACrashBetweenAnyTwoWrites(t *testing.T) {
	for writes, crashed := 0, true; crashed; writes++ {
		for _, survivor := range []bool{false, true} {
			c := newCluster(t)
			leader, other := c.replica(auto), c.replica(auto)
			old, oldSVID := leader.Rotation().Target, c.newSVID(leader)
			c.writes = writes
			err := leader.Begin(t.Context(), leader.Rotation())
			for err == nil && leader.Rotation().Step != ca.StepIdle {
				c.refresh(other)
				err = leader.Advance(t.Context(), leader.Rotation(), nil)
			}
			if crashed = errors.Is(err, errCrashed); err != nil && !crashed {
				t.Fatal(err)
			}
			c.writes = -1
			if !survivor {
				other = c.replica(auto)
			}
			c.refresh(other, other) // restores a missing ConfigMap, and then the record in it
			if writes == 0 {
				c.begin(other)
			}
			before, after := leader.Rotation(), other.Rotation()
			if before.Step != ca.StepIdle && (after.Step.Before(before.Step) || after.Target != before.Target) {
				t.Errorf("crash after %d writes: went from %+v to %+v", writes, before, after)
			}
			if !verifies(other, oldSVID) && before.Step.Before(ca.StepSwitch) {
				t.Errorf("crash after %d writes: the previous root was dropped in step %s", writes, before.Step)
			}
			advanceTo(t, other, ca.StepIdle)
			if after.Target == old {
				t.Fatalf("crash after %d writes: the CA is unchanged", writes)
			}
			c.expect(ca.StepIdle, after.Target, after.Target, []ca.Info{after.Target}, other, c.replica(auto))
		}
	}
}

func TestStaleLeaderCannotAdvance(t *testing.T) {
	c := newCluster(t)
	a, b := c.replica(auto), c.replica(auto)
	idle := b.Rotation()
	c.begin(a)
	if err := b.Begin(t.Context(), idle); !errors.Is(err, ca.ErrConflict) {
		t.Errorf("second Begin: %v", err)
	}
	prepare := b.Rotation()
	advanceTo(t, a, ca.StepSign)
	if err := b.Advance(t.Context(), prepare, nil); !errors.Is(err, ca.ErrConflict) || b.Rotation().Step != ca.StepSign {
		t.Errorf("second Advance: %v, step %s", err, b.Rotation().Step)
	}
}

func TestConfigMapWriterCannotChangeTrust(t *testing.T) {
	// Each case returns a ConfigMap, given the genuine ones of an idle CA and of the prepare step.
	for name, tamper := range map[string]func(c *cluster, idle, prepare ca.Record) ca.Record{
		"deleted": func(*cluster, ca.Record, ca.Record) ca.Record { return ca.Record{} },
		"corrupted": func(c *cluster, _, _ ca.Record) ca.Record {
			return ca.Record{Text: c.configMap.Text[:100], UID: c.configMap.UID}
		},
		"earlier rotation's end": func(c *cluster, idle, _ ca.Record) ca.Record { return ca.Record{Text: idle.Text, UID: c.configMap.UID} },
		"earlier step": func(c *cluster, _, prepare ca.Record) ca.Record {
			return ca.Record{Text: prepare.Text, UID: c.configMap.UID}
		},
		"edited step": func(c *cluster, _, _ ca.Record) ca.Record {
			return ca.Record{Text: bytes.Replace(c.configMap.Text, []byte(`"step":"`), []byte(`"previous":[],"step":"idle","x":"`), 1), UID: c.configMap.UID}
		},
		"another CA's rotation": func(c *cluster, _, _ ca.Record) ca.Record {
			other := newCluster(c.T)
			other.begin(other.replica(auto))
			return other.configMap
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.supply()
			a := c.replica(external)
			c.supply()
			c.refresh(a)
			advanceTo(t, a, ca.StepIdle)
			old, idle := a.Rotation().Target, c.configMap
			c.supply()
			c.refresh(a)
			next, prepare := a.Rotation().Target, c.configMap
			write := func(r ca.Record) {
				if c.configMap = r; r.UID != "" {
					c.configMap.Version, _ = c.write()
				}
			}

			advanceTo(t, a, ca.StepSwitch)
			write(tamper(c, idle, prepare))
			late := c.replica(external) // sees the tampered ConfigMap first
			c.refresh(a, late)
			c.expect(ca.StepSwitch, next, next, []ca.Info{old, next}, a, late, c.replica(external))

			advanceTo(t, late, ca.StepIdle)
			c.refresh(a)
			write(tamper(c, idle, prepare))
			c.refresh(a, late)
			c.expect(ca.StepIdle, next, next, []ca.Info{next}, a, late, c.replica(external))
		})
	}
}

func TestReplicaWithoutThePreviousKeyWaitsForTheKubelets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		c.supply()
		a := c.replica(external)
		oldSVID := c.newSVID(a)
		c.supply()
		c.refresh(a)
		restarted, r := c.replica(external), a.Rotation()
		_, err := restarted.Sign(t.Context(), svid.Request{ID: controller(t), PublicKey: newKey(t, elliptic.P256()).Public()})
		if trust := restarted.Trust(); !errors.Is(err, svid.ErrUnusable) || trust.SignerKeyID != "" || !verifies(restarted, oldSVID) {
			t.Errorf("Sign: %v; trust %+v", err, trust)
		}
		advance(ca.DefaultBundleRefresh)
		c.refresh(restarted)
		c.expect(ca.StepPrepare, r.Target, r.Target, append(r.Previous, r.Target), restarted)
	})
}

func TestSecondChangeDuringARotation(t *testing.T) {
	for name, change := range map[string]func(c *cluster, a *ca.Authority, first ca.Material){
		"a stolen Secret":  func(c *cluster, a *ca.Authority, _ ca.Material) { c.begin(a) },
		"replaced by hand": func(c *cluster, _ *ca.Authority, _ ca.Material) { c.supply() },
		"replaced by hand, leaving next.crt": func(c *cluster, _ *ca.Authority, _ ca.Material) {
			m, made := c.secret, makeCA(c, nil, newKey(c, elliptic.P256()), nil).material(c)
			m.Cert, m.Key = made.Cert, made.Key
			c.set(m)
		},
		"reverted": func(c *cluster, _ *ca.Authority, first ca.Material) { c.set(first) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			a, b := c.replica(auto), c.replica(auto)
			first, material := a.Rotation().Target, c.secret
			c.begin(a)
			advanceTo(t, a, ca.StepSign)
			c.refresh(b)
			second := a.Rotation().Target
			change(c, a, material)
			c.refresh(b, a)
			third := a.Rotation().Target
			if third == second {
				t.Fatal("the change was ignored")
			}
			c.expect(ca.StepPrepare, second, first, []ca.Info{first, second, third}, a, b)
			advanceTo(t, a, ca.StepIdle)
			c.refresh(b)
			c.expect(ca.StepIdle, third, third, []ca.Info{third}, a, b, c.replica(auto))
			if len(c.secret.NextKey) > 0 {
				t.Error("the Secret still has next.key")
			}
		})
	}
}

func TestFrequentChangesKeepTheBundleSmall(t *testing.T) {
	c := newCluster(t)
	c.supply()
	a := c.replica(external)
	oldSVID := c.newSVID(a)
	for range 20 {
		c.supply()
		c.refresh(a)
	}
	if n := len(a.Roots().Certificates()); n > 9 || !verifies(a, oldSVID) {
		t.Errorf("%d roots; the signing CA is among them: %t", n, verifies(a, oldSVID))
	}
}

func TestSwitchToExternalModeDuringARotation(t *testing.T) {
	c := newCluster(t)
	c.begin(c.replica(auto))
	a := c.replica(external)
	advanceTo(t, a, ca.StepSwitch)
	r := a.Rotation()
	if err := a.Advance(t.Context(), r, nil); !errors.Is(err, ca.ErrReadOnly) || !r.Staged {
		t.Fatalf("retire: %v; staged: %t", err, r.Staged)
	}
	c.set(ca.Material{Cert: c.secret.NextCert, Key: c.secret.NextKey})
	advanceTo(t, a, ca.StepIdle)
	c.expect(ca.StepIdle, r.Target, r.Target, []ca.Info{r.Target}, a)
}

func TestRenewalsOfAnExternalCA(t *testing.T) {
	later := func(c *x509.Certificate) { c.NotAfter = c.NotAfter.Add(time.Hour) }
	root, key := makeCA(t, nil, newKey(t, elliptic.P256()), nil), newKey(t, elliptic.P256())
	for name, tc := range map[string]struct {
		old, next                        *authority
		rootIsNew, sameKeyID, oldIsValid bool
	}{
		"same key and subject": {old: makeCA(t, nil, key, nil), next: makeCA(t, nil, key, later), rootIsNew: true, oldIsValid: true},
		"same key, new subject": {
			old: makeCA(t, nil, key, nil), next: makeCA(t, nil, key, func(c *x509.Certificate) { c.Subject.CommonName = "other" }),
			rootIsNew: true, sameKeyID: true,
		},
		"new intermediate": {old: makeCA(t, root, key, nil), next: makeCA(t, root, newKey(t, elliptic.P256()), nil), oldIsValid: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.set(tc.old.material(t))
			a := c.replica(external)
			oldSVID := c.newSVID(a)
			c.set(tc.next.material(t))
			c.refresh(a)
			r := a.Rotation()
			if r.Step != ca.StepPrepare || r.RootIsNew != tc.rootIsNew || r.SameKeyID != tc.sameKeyID {
				t.Fatalf("%+v", r)
			}
			if restarted := c.replica(external); !verifies(a, c.newSVID(restarted)) || !verifies(restarted, oldSVID) {
				t.Error("a restarted replica disagrees with the running one")
			}
			advanceTo(t, a, ca.StepIdle)
			c.expect(ca.StepIdle, r.Target, r.Target, []ca.Info{r.Target}, a)
			if verifies(a, oldSVID) != tc.oldIsValid {
				t.Errorf("an earlier SVID is valid: %t", !tc.oldIsValid)
			}
		})
	}
}

func TestSuppliedCAHasNoRotationTime(t *testing.T) {
	c := newCluster(t)
	c.set(makeCA(t, nil, newKey(t, elliptic.P256()), nil).material(t))
	if r := c.replica(auto).Rotation(); r.Step != ca.StepIdle || !r.RenewAt.IsZero() {
		t.Errorf("step %q, rotation at %s", r.Step, r.RenewAt)
	}
}

func TestExpiredCAIsReplacedAndStillDecrypts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		first := c.replica(auto)
		dataKey := c.keys(first)[0]
		if got := time.Until(first.Rotation().RenewAt); got != 200*time.Hour {
			t.Errorf("a CA that is valid for 300h is due in %s", got)
		}
		advance(301 * time.Hour)
		a := c.replica(auto)
		if err := a.Refresh(t.Context()); !errors.Is(err, ca.ErrExpired) || a.CanServe() {
			t.Fatalf("with an expired CA: %v", err)
		}
		c.begin(a)
		next := a.Rotation().Target
		c.expect(ca.StepPrepare, next, next, []ca.Info{next}, a, c.replica(auto))
		if !c.canDecrypt(c.replica(auto), dataKey) {
			t.Error("the expired CA's key is gone before the data was encrypted again")
		}
	})
}

func TestLateSecretIsLoadedWithinFiveSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "ca")
		put(t, dir, ca.Material{})
		a, _ := start(t, ca.Config{Store: ca.FileStore{Dir: dir}})
		advance(10 * time.Minute)
		put(t, dir, makeCA(t, nil, newKey(t, elliptic.P256()), nil).material(t))
		if advance(5 * time.Second); !isReady(a) {
			t.Errorf("not ready: %v", a.Fault())
		}
	})
}

func TestMalformedRequestIsReported(t *testing.T) {
	for _, text := range []string{"now", `{"step":"later"}`} {
		c := newCluster(t)
		c.supply()
		c.secret.Request = []byte(text)
		if r := c.replica(auto).Rotation(); r.RequestErr == nil || r.Request != (ca.Request{}) {
			t.Errorf("%s: %+v, %v", text, r.Request, r.RequestErr)
		}
	}
}

func TestFileStoreCompletesAnInterruptedUpdate(t *testing.T) {
	store := ca.FileStore{Dir: filepath.Join(t.TempDir(), "ca")}
	put(t, store.Dir, ca.Material{Cert: []byte("cert 1"), Key: []byte("key 1")})
	m, _ := store.Load(t.Context())
	m.NextCert, m.NextKey = []byte("cert 2"), []byte("key 2")
	if err := store.Update(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if got, err := store.Load(t.Context()); err != nil || !got.Equal(m) {
		t.Fatalf("the update was not stored; error: %v", err)
	}
	if err := store.Update(t.Context(), m); !errors.Is(err, ca.ErrConflict) {
		t.Errorf("update of an earlier version: %v", err)
	}

	want := ca.Material{Cert: m.NextCert, Key: m.NextKey}
	pending, _ := json.Marshal(want.Entries())
	for name, text := range map[string][]byte{"update.json": pending, "tls.key": want.Key} { // tls.crt was not reached
		if err := os.WriteFile(filepath.Join(store.Dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got, err := store.Load(t.Context())
	if files, _ := os.ReadDir(store.Dir); err != nil || !got.Equal(want) || len(files) != 2 {
		t.Errorf("files %v; error: %v", files, err)
	}
}

func TestRetiringClosesConnectionsOfThePreviousCA(t *testing.T) {
	store := ca.FileStore{Dir: filepath.Join(t.TempDir(), "ca")}
	a, _ := start(t, ca.Config{Store: store, Updater: store})
	waitReady(t, a)
	socket, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	listener := tls.NewListener(connlimit.New(socket, 10, 10), a.MutualTLS(controller(t)))
	defer listener.Close()
	connect := func() net.Conn {
		go func() {
			if conn, err := listener.Accept(); err == nil {
				_, _ = io.Copy(conn, conn)
				_ = conn.Close()
			}
		}()
		key := newKey(t, elliptic.P256())
		_, issued := issue(t, a, svid.Request{ID: controller(t), PublicKey: key.Public()})
		conn, err := tls.Dial("tcp", socket.Addr().String(), with(clientOf(t, a), key, issued.Chain...))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		_ = conn.SetDeadline(time.Now().Add(30 * time.Second))
		return conn
	}
	echo := func(conn net.Conn) error {
		_, _ = conn.Write([]byte{1})
		_, err := conn.Read(make([]byte, 1))
		return err
	}
	old := connect()
	if err := a.Begin(t.Context(), a.Rotation()); err != nil {
		t.Fatal(err)
	}
	advanceTo(t, a, ca.StepSwitch)
	renewed := connect()
	if err := errors.Join(echo(old), echo(renewed)); err != nil {
		t.Fatalf("before retiring: %v", err)
	}
	advanceTo(t, a, ca.StepIdle)
	if _, err := old.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
		t.Errorf("the previous CA's connection: %v, want EOF", err)
	}
	if err := echo(renewed); err != nil {
		t.Errorf("the new CA's connection: %v", err)
	}
}
