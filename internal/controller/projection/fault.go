package projection

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"syscall"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// fault remembers the first of several consecutive errors of one kind. Later ones may differ only in
// an address, time or request ID, which is not worth a status update.
type fault struct {
	kind string
	err  error
}

// next records the outcome of an attempt. It returns whether the error is of a new kind, and the error
// to report.
func (f *fault) next(err error) (isNew bool, toReport error) {
	switch kind := kindOf(err); {
	case err == nil:
		*f = fault{}
	case f.err == nil || kind != f.kind:
		*f, isNew = fault{kind, err}, true
	}
	return isNew, f.err
}

// kindOf classifies an error by its API reason and code, its system error, or else its text.
func kindOf(err error) string {
	if err == nil {
		return ""
	}
	var status apierrors.APIStatus // not an error type, so errors.AsType cannot be used
	if errors.As(err, &status) && status.Status().Code != 0 {
		return fmt.Sprintf("API %s %d", status.Status().Reason, status.Status().Code)
	}
	if number, is := errors.AsType[syscall.Errno](err); is {
		return number.Error()
	}
	if _, is := errors.AsType[*tls.CertificateVerificationError](err); is {
		return "certificate"
	}
	if timeout, is := errors.AsType[net.Error](err); is && timeout.Timeout() || errors.Is(err, context.DeadlineExceeded) {
		return "timeout"
	}
	return err.Error()
}
