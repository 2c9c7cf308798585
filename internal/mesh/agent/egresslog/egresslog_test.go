package egresslog

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
)

func TestAllowedFollowsTheSettingsAndTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct {
			source  Source
			refused bool
			want    int
		}{
			{Source{SampleRate: 100}, true, 0},
			{Source{Enabled: true}, false, 0},
			{Source{Enabled: true}, true, burst},
			{Source{Enabled: true, SampleRate: 100}, false, burst},
		} {
			var out strings.Builder
			l := New(slog.New(slog.NewTextHandler(&out, nil)))
			for range 2 * burst {
				l.Allowed(c.source, Entry{Refused: c.refused})
			}
			if got := strings.Count(out.String(), "egress_policy=allowed"); got != c.want {
				t.Errorf("%+v: got %d entries", c, got)
			}
		}
	})
}
