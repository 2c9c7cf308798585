package run_test

import (
	"errors"
	"testing"

	"aether.io/aether/internal/process/run"
)

func TestRepeatedErrorIsReportedOnce(t *testing.T) {
	var f run.LastError
	for i, step := range []struct {
		err     error
		changed bool
	}{
		{nil, false},
		{errors.New("away"), true},
		{errors.New("away"), false},
		{errors.New("refused"), true},
		{nil, true},
		{nil, false},
		{errors.New("refused"), true},
	} {
		if changed := f.Changed(step.err); changed != step.changed {
			t.Errorf("step %d, %v: changed = %t, want %t", i, step.err, changed, step.changed)
		}
	}
}
