package must_test

import (
	"fmt"
	"io"
	"testing"

	"aether.io/aether/test/framework/must"
)

// recorder keeps the message of a failure instead of ending the test.
type recorder struct {
	testing.TB
	failure string
}

func (r *recorder) Fatal(args ...any) { r.failure = fmt.Sprint(args...) }

func TestGetFailsOnlyOnError(t *testing.T) {
	r := &recorder{TB: t}
	if got := must.Get(7, nil)(r); got != 7 || r.failure != "" {
		t.Errorf("got %d and failure %q, want 7 and none", got, r.failure)
	}
	if must.Get(7, io.EOF)(r); r.failure != "EOF" {
		t.Errorf("the failure is %q, want EOF", r.failure)
	}
}

func TestOrPanicPanicsOnlyOnError(t *testing.T) {
	if got := must.OrPanic(7, nil); got != 7 {
		t.Errorf("got %d, want 7", got)
	}
	defer func() {
		if got := fmt.Sprint(recover()); got != "EOF" {
			t.Errorf("the panic is %s, want EOF", got)
		}
	}()
	must.OrPanic(7, io.EOF)
}
