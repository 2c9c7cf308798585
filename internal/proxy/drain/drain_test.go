package drain_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/proxy/drain"
)

// openConnections is an Envoy whose connections never close.
type openConnections int

func (openConnections) StopDraining(context.Context) error         { return nil }
func (openConnections) StartDraining(context.Context) error        { return nil }
func (n openConnections) Connections(context.Context) (int, error) { return int(n), nil }

func TestDrainDuration(t *testing.T) {
	timing := drain.Timing{Delay: 2 * time.Minute, Timeout: 12 * time.Minute}
	for name, tt := range map[string]struct {
		envoy  openConnections
		frozen bool
		want   time.Duration
	}{
		"an idle Envoy serves for the whole delay": {0, false, timing.Delay},
		"connections get the whole timeout":        {1, false, timing.Timeout},
		"a frozen Envoy's connections do not":      {1, true, timing.Delay},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				reset := false
				d, err := drain.New(drain.Config{
					Envoy: tt.envoy, Timing: timing, Frozen: func() bool { return tt.frozen }, Reset: func(context.Context) { reset = true },
				})
				if err != nil {
					t.Fatal(err)
				}
				go d.Run(t.Context())
				d.Begin()
				<-d.Done()
				if reset != (tt.want == timing.Timeout) {
					t.Errorf("reset is %t, but only a timeout needs one", reset)
				}
				if got := time.Since(d.State().Begun).Round(time.Second); got != tt.want {
					t.Errorf("drained after %s, want %s", got, tt.want)
				}
			})
		})
	}
}
