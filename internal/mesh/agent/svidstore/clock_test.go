package svidstore

import (
	"log/slog"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/test/framework/controller"
	"aether.io/aether/test/framework/must"
)

func TestSVIDIsRenewedAfterTheClockWasSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ca := &issuer{t: t, ca: controller.NewCA(t), id: web}
		c := Config{
			Dir: t.TempDir(), Issuer: ca, Wake: func() {}, Log: slog.New(slog.DiscardHandler),
			Requests: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "requests"}, []string{"result"}),
		}
		file, future := fileOf(c.Dir, web), time.Now().Add(30*time.Minute)
		must.NoError(t, save(file, must.Get(issue(t.Context(), ca, web, nil))(t)))
		must.NoError(t, os.Chtimes(file, future, future)) // the time of issuance
		s := must.Get(Open(c))(t)
		go s.Run(t.Context())
		synctest.Wait()
		first, _ := s.Get(webPod)
		s.Want([]Pod{webPod})
		synctest.Wait()
		if got, err := s.Get(webPod); got == first || err != nil {
			t.Errorf("an SVID from the future was not replaced: %v", err)
		}
		if calls := ca.run(web, time.Minute); calls != 0 {
			t.Errorf("%d further requests", calls)
		}
	})
}
