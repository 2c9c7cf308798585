package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"
)

// ExitUsage is the exit code for invalid flags or environment, which a restart will not fix. It is
// EX_USAGE from sysexits.h; the more common 2 is also the exit code of a Go panic.
const ExitUsage = 64

// failure marks a runtime error, as opposed to a usage error.
type failure struct{ error }

// Unwrap returns the underlying error.
func (f failure) Unwrap() error { return f.error }

// Failed marks err as a runtime error for ExitCode. It returns nil if err is nil.
func Failed(err error) error {
	if err == nil {
		return nil
	}
	return failure{err}
}

// ExitCode returns 0 for nil and 1 for an error marked by Failed. Any other error comes from parsing
// or validating flags and yields ExitUsage.
func ExitCode(err error) int {
	if err == nil {
		return 0
	}
	if _, failed := errors.AsType[failure](err); failed {
		return 1
	}
	return ExitUsage
}

// Main calls execute with a context that SIGINT or SIGTERM cancels. It prints any error to standard error,
// after the program's name, and returns its [ExitCode].
func Main(program string, execute func(context.Context) error) int {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := execute(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, program+":", err)
	}
	return ExitCode(err)
}
