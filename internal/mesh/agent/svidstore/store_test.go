package svidstore

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/test/framework/controller"
)

const web = "spiffe://cluster.local/ns/shop/sa/web"

var webPod = Pod{UID: "1", Namespace: "shop", Name: "web-1", Identity: web, Member: true}

// byPod makes the issuer use the pod's UID as the identity.
const byPod = "*"

// issuer signs SVIDs that are valid for an hour.
type issuer struct {
	t  *testing.T
	ca *controller.CA

	mu    sync.Mutex
	id    string // empty while the controller is down
	calls int
}

func (i *issuer) IssueWorkload(_ context.Context, pod *discoveryv1.PodRef, csr []byte) ([][]byte, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.calls++
	key, err := svid.ParseCSR(csr)
	if err != nil || i.id == "" {
		return nil, errors.New("unavailable")
	}
	return [][]byte{i.ca.Leaf(i.t, strings.Replace(i.id, byPod, pod.GetUid(), 1), key, time.Now().Add(time.Hour)).Raw}, nil
}

// run lets time pass while the issuer signs for id, and returns the number of calls.
func (i *issuer) run(id string, d time.Duration) int {
	i.mu.Lock()
	i.id, i.calls = id, 0
	i.mu.Unlock()
	time.Sleep(d)
	synctest.Wait()
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.calls
}

func TestSVIDIsRenewedRestoredAndDeleted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca := &issuer{t: t, ca: controller.NewCA(t), id: web}
		c := Config{
			Dir: t.TempDir(), Issuer: ca, Wake: func() {}, Log: slog.New(slog.DiscardHandler),
			Requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "requests"}, []string{"result"}),
		}
		s, err := Open(c)
		if err != nil {
			t.Fatal(err)
		}
		go s.Run(t.Context())
		s.Want([]Pod{webPod})
		synctest.Wait()
		first, err := s.Get(webPod)
		if !first.ValidAt(time.Now()) || err != nil {
			t.Fatalf("Get() = %v, %v", first, err)
		}
		if calls := ca.run(web, 26*time.Minute); calls != 0 {
			t.Errorf("%d requests before half of the lifetime", calls)
		}
		for id, problem := range map[string]string{"": "unavailable", web + "-other": "instead of"} {
			calls := ca.run(id, 8*time.Minute)
			if got, err := s.Get(webPod); got != first || err == nil || !strings.Contains(err.Error(), problem) || calls > 250 {
				t.Errorf("Get() = %v, %v after %d requests, want the first SVID, %q and a backoff", got, err, calls, problem)
			}
		}
		ca.run(web, maxRetry)
		renewed, err := s.Get(webPod)
		if err != nil || bytes.Equal(renewed.KeyPEM, first.KeyPEM) {
			t.Fatalf("the SVID was not renewed with a new key: %v", err)
		}

		if err := os.WriteFile(filepath.Join(c.Dir, "damaged.pem"), []byte("x"), 0o600); err != nil {
			t.Fatal(err)
		}
		restarted, err := Open(c)
		if got, _ := restarted.Get(webPod); err != nil || got == nil || !bytes.Equal(got.KeyPEM, renewed.KeyPEM) {
			t.Errorf("restored %v, %v, want the renewed SVID", got, err)
		}

		s.Want([]Pod{{UID: "1", Identity: web}})
		calls := ca.run(web, 2*time.Hour)
		if got, _ := s.Get(webPod); got != renewed || calls != 0 {
			t.Errorf("the SVID of a leaving pod changed after %d requests", calls)
		}
		s.Want(nil)
		if files, err := os.ReadDir(c.Dir); err != nil || len(files) > 0 {
			t.Errorf("files after the last pod = %v, %v", files, err)
		}
	})
}

func TestRenewalFollowsTheWallClock(t *testing.T) {
	now := time.Now()
	if due := (&SVID{issued: now, NotAfter: now.Add(time.Hour)}).renewAt(); strings.Contains(due.String(), "m=") {
		t.Errorf("the renewal time %s has a monotonic reading", due)
	}
	synctest.Test(t, func(t *testing.T) {
		ca := &issuer{t: t, ca: controller.NewCA(t), id: web}
		s, err := Open(Config{
			Dir: t.TempDir(), Issuer: ca, Wake: func() {}, Log: slog.New(slog.DiscardHandler),
			Requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "requests"}, []string{"result"}),
		})
		if err != nil {
			t.Fatal(err)
		}
		go s.Run(t.Context())
		s.Want([]Pod{webPod})
		synctest.Wait()

		// After the machine has slept, the renewal is overdue although no timer has fired.
		s.mu.Lock()
		s.entries[web].due = time.Now().Add(-time.Hour)
		s.mu.Unlock()
		if calls := ca.run(web, pollInterval); calls != 1 {
			t.Errorf("%d requests for an overdue SVID, want 1", calls)
		}
	})
}
