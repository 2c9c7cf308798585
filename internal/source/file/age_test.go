package file

import (
	"fmt"
	"testing"
	"time"
)

func TestOnlyTheFirstLoadObeysCreationTimestamps(t *testing.T) {
	r := newRig(t)
	write := func(name, created string) {
		r.write(name+".yaml", fmt.Sprintf("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s, creationTimestamp: %s}\n", name, created))
	}
	const past = "2020-01-01T00:00:00Z"
	write("saved", past)
	write("future", "2999-01-01T00:00:00Z")
	write("invalid", "yesterday")
	write("recorded", "null")
	started := r.start().now
	r.stop()
	write("recorded", past)
	write("later", past)
	r.restart()
	for name, want := range map[string]time.Time{
		"saved": time.Date(2020, 1, 1, 0, 0, 0, 0, time.UTC), "future": started, "invalid": started, "recorded": started, "later": r.now,
	} {
		if got := r.object("ConfigMap/default/" + name).GetCreationTimestamp().Time; !got.Equal(want) {
			t.Errorf("%s was created at %v, want %v", name, got, want)
		}
	}
}
