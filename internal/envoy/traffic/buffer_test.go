package traffic

import (
	"regexp"
	"strconv"
	"testing"
)

func TestAtMost(t *testing.T) {
	for _, limit := range []uint64{0, 9, 10, 32 << 10, 100 << 10, 1 << 20, 128 << 20} {
		pattern := regexp.MustCompile("^(?:" + atMost(limit) + ")$")
		for step := uint64(1); step < 1e10; step *= 10 {
			for i := range uint64(10) {
				for _, n := range []uint64{i * step, limit + i*step, limit - i*step} {
					if got := pattern.MatchString(strconv.FormatUint(n, 10)); got != (n <= limit) {
						t.Errorf("%d is at most %d: got %t", n, limit, got)
					}
				}
			}
		}
	}
}
