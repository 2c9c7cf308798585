package svidstore

import (
	"encoding/hex"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/test/framework/controller"
)

func keyID(ca *controller.CA) string { return hex.EncodeToString(ca.Root.SubjectKeyId) }

func (i *issuer) use(ca *controller.CA) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.ca = ca
}

func startStore(t *testing.T, ca *issuer) *Store {
	t.Helper()
	s, err := Open(Config{
		Dir: t.TempDir(), Issuer: ca, Wake: func() {}, Log: slog.New(slog.DiscardHandler),
		Requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "requests"}, []string{"result"}),
	})
	if err != nil {
		t.Fatal(err)
	}
	go s.Run(t.Context())
	s.SetIssuer(keyID(ca.ca))
	return s
}

func TestSupersededSVIDIsReplacedDespiteALaggingReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, next := controller.NewCA(t), controller.NewCA(t)
		ca := &issuer{t: t, ca: old, id: web}
		s := startStore(t, ca)
		s.SetIssuer(keyID(next))
		s.Want([]Pod{webPod})
		if calls := ca.run(web, time.Minute); calls < 5 || calls > 20 {
			t.Errorf("%d requests in a minute while the old CA signs, want retries with backoff", calls)
		}
		ca.use(next)
		if calls := ca.run(web, 10*time.Minute); calls != 1 {
			t.Errorf("%d requests once the new CA signs, want 1", calls)
		}
		if got, err := s.Get(webPod); err != nil || got.Issuer != keyID(next) {
			t.Errorf("Get() = issuer %s, %v, want the new CA", got.Issuer, err)
		}

		// A pod can get an SVID of the next CA before the agent does.
		ca.use(controller.NewCA(t))
		if calls := ca.run(web, 35*time.Minute); calls != 1 {
			t.Errorf("%d requests, want only the scheduled renewal", calls)
		}
	})
}

func TestReplacementsArePaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, next := controller.NewCA(t), controller.NewCA(t)
		ca := &issuer{t: t, ca: old, id: byPod}
		s := startStore(t, ca)
		var pods []Pod
		for _, name := range "abcdefghij" {
			id := web + string(name)
			pods = append(pods, Pod{UID: id, Identity: id, Member: true})
		}
		s.Want(pods)
		synctest.Wait()
		ca.use(next)
		ca.run(byPod, time.Second)
		s.SetIssuer(keyID(next))
		synctest.Wait()
		if calls := ca.run(byPod, 4*replaceInterval); calls != 4 {
			t.Errorf("%d requests in 4 intervals", calls)
		}
		ca.run(byPod, time.Second)
		for _, pod := range pods {
			if got, _ := s.Get(pod); got.Issuer != keyID(next) {
				t.Errorf("%s still has an SVID of the old CA", pod.Identity)
			}
		}
	})
}
