package console

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/test/framework/must"
)

func TestARecoveredServiceRepeatsTheAnalysisOnce(t *testing.T) {
	cart := object.Key{Kind: object.Service, Namespace: "shop", Name: "cart"}
	for _, finding := range []analyze.Finding{{Code: code.NoEndpoints, Ref: cart}, {Code: code.UnreadyService, Key: cart}} {
		synctest.Test(t, func(t *testing.T) {
			var analyses atomic.Int32
			spawn := func(task func(context.Context)) { go task(t.Context()) }
			c := &Console{objects: newFeed(spawn, schedule{interval: time.Hour}, func(context.Context, *objectIndex) (*objectIndex, error) {
				analyses.Add(1)
				return &objectIndex{unready: unreadyServices([]analyze.Finding{finding})}, nil
			})}
			c.objects.read(t.Context())
			var last sets.Set[object.Key]
			for i, step := range []struct {
				ready bool
				want  int32
			}{{false, 1}, {true, 2}, {true, 2}, {false, 2}, {true, 3}} {
				last = must.Get(c.loadRecovered(t.Context(), last, func(context.Context, string) (map[string]bool, error) {
					return map[string]bool{"cart": step.ready, "other": true}, nil
				}))(t)
				synctest.Wait()
				if got := analyses.Load(); got != step.want {
					t.Errorf("%s, step %d: %d analyses, want %d", finding.Code, i, got, step.want)
				}
			}
		})
	}
}
