package file

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestLongLoadReportsProgress(t *testing.T) {
	began := time.Unix(1000, 0)
	var reported []string
	p := &progress{of: 6, every: time.Second, due: began.Add(time.Second), onProgress: func(done, of int) { reported = append(reported, fmt.Sprintf("%d of %d", done, of)) }}
	for _, after := range []time.Duration{0, 900, 1100, 1200, 2500, 9000} { // ms
		p.step(began.Add(after * time.Millisecond))
	}
	if want := []string{"3 of 6", "5 of 6"}; !slices.Equal(reported, want) { // completion is not reported
		t.Errorf("reported %q, want %q", reported, want)
	}
}
