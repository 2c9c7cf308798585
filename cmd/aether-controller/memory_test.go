package main

import (
	"math"
	"runtime/debug"
	"testing"
)

func TestMemoryLimitFollowsTheContainer(t *testing.T) {
	for name, c := range map[string]struct {
		container, explicit string
		want                int64
		invalid             bool
	}{
		"container limit": {container: "1000000000", want: 900000000},
		"no variable":     {want: math.MaxInt64},
		"no limit":        {container: "0", want: math.MaxInt64},
		"GOMEMLIMIT wins": {container: "1000000000", explicit: "off", want: math.MaxInt64},
		"not a number":    {container: "1Gi", want: math.MaxInt64, invalid: true},
	} {
		t.Run(name, func(t *testing.T) {
			env := map[string]string{"GOMEMLIMIT": c.explicit, memoryLimitVariable: c.container}
			original := debug.SetMemoryLimit(math.MaxInt64)
			err := limitMemory(func(name string) string { return env[name] })
			if got := debug.SetMemoryLimit(original); got != c.want || (err != nil) != c.invalid {
				t.Errorf("limit %d and error %v, want %d and invalid=%t", got, err, c.want, c.invalid)
			}
		})
	}
}
