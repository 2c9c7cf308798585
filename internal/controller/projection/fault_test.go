package projection_test

import (
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"aether.io/aether/internal/model/object"
)

// Errors of one kind are reported once even if their text varies. A new kind is reported again.
func TestRepeatedFailureIsReportedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(t, newStorage())
		failWith := func(err error) {
			r.storage.mu.Lock()
			r.storage.failWith = err
			r.storage.mu.Unlock()
		}
		condition := func() string { return r.condition("shop", 1) }
		failWith(apierrors.NewInternalError(fmt.Errorf("request 0 broke")))
		r.lead()
		r.Observe([]object.Change{written("shop", 1, 7)}, true)
		settle()
		if got := condition(); !strings.Contains(got, "request 0 broke") {
			t.Fatalf("condition is %q", got)
		}
		reported := len(r.reported)
		for i := range 5 {
			failWith(apierrors.NewInternalError(fmt.Errorf("request %d broke", i+1)))
			<-time.After(time.Minute)
		}
		settle()
		if got := condition(); !strings.Contains(got, "request 0 broke") || len(r.reported) != reported {
			t.Errorf("%d more reports, the last is %q", len(r.reported)-reported, got)
		}
		reset := func(port int) error {
			return &net.OpError{Op: "read", Net: "tcp", Source: &net.TCPAddr{Port: port}, Err: os.NewSyscallError("read", syscall.ECONNRESET)}
		}
		for i := range 5 {
			failWith(reset(40000 + i))
			<-time.After(time.Minute)
		}
		settle()
		if got := condition(); !strings.Contains(got, "40000") || len(r.reported) != reported+1 {
			t.Errorf("%d more reports, the last is %q", len(r.reported)-reported, got)
		}
		failWith(nil)
		<-time.After(time.Minute)
		settle()
		if got := condition(); !strings.HasPrefix(got, "Projected") {
			t.Errorf("condition is %q", got)
		}
		failWith(reset(50000))
		r.Observe([]object.Change{written("shop", 1, 8)}, true)
		settle()
		if got := condition(); !strings.Contains(got, "50000") {
			t.Errorf("condition after a new failure: %q", got)
		}
	})
}
