package run_test

import (
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/process/run"
)

func TestChecksThatStartAtDifferentTimesShareATick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := time.Now().Add(time.Second) // the fake clock starts at midnight
		for range 4 {
			if got := run.NextTick(time.Second); !got.Equal(want) {
				t.Errorf("at %v, the next tick is %v, want %v", time.Now(), got, want)
			}
			<-time.After(333 * time.Millisecond)
		}
	})
}
