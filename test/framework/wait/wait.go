// Package wait polls for a condition in tests. A check returns nil once the condition holds, and otherwise
// an error that describes what it saw, so that a timeout reports the last state.
//
// Poll returns an error and may run in any goroutine. The other waits end the test with t.Fatal.
// All of them work in a testing/synctest bubble and during cleanup.
package wait

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// DefaultTimeout limits a wait that has no Timeout option.
const DefaultTimeout = time.Minute

// The pause between checks is a tenth of the time waited so far, from minPause to maxPause. After a slow
// check it is three times as long as the check, up to maxSlowPause, which leaves the CPU to the programs under test.
const (
	minPause     = 2 * time.Millisecond
	maxPause     = 100 * time.Millisecond
	maxSlowPause = time.Second
)

// Poll calls check, the first time at once, until it returns nil or an error from Stop, or until ctx is done.
// It returns the last error. It prefers an earlier error to one that the end of ctx may have caused.
func Poll(ctx context.Context, check func(context.Context) error) error {
	return poll(ctx, check, 0)
}

func poll(ctx context.Context, check func(context.Context) error, fixedPause time.Duration) error {
	var last error
	for start := time.Now(); ; {
		began := time.Now()
		err := check(ctx)
		if _, stop := errors.AsType[stopped](err); stop || err == nil {
			return err
		}
		if last == nil || ctx.Err() == nil {
			last = err
		}
		pause := max(minPause, min(time.Since(start)/10, maxPause), min(3*time.Since(began), maxSlowPause))
		select {
		case <-ctx.Done():
			return last
		case <-time.After(cmp.Or(fixedPause, pause)):
		}
	}
}

type stopped struct{ error }

func (s stopped) Unwrap() error { return s.error }

// Stop marks a non-nil error as final. A check returns it when the condition can no longer come true, for
// example because a process has exited.
func Stop(err error) error { return stopped{err} }

// Expect returns nil if ok is true, and otherwise an error that describes the state.
func Expect(ok bool, format string, args ...any) error {
	if ok {
		return nil
	}
	return fmt.Errorf(format, args...)
}

// An Option changes one wait.
type Option func(*options)

type options struct {
	timeout time.Duration
	pause   time.Duration
	dump    func() string
}

// Timeout replaces DefaultTimeout.
func Timeout(d time.Duration) Option { return func(o *options) { o.timeout = d } }

// Pause sets a fixed pause between checks, for a wait that takes samples or looks for a brief state.
func Pause(d time.Duration) Option { return func(o *options) { o.pause = d } }

// Dump adds the result of dump, such as a log, to the message of a failed wait.
func Dump(dump func() string) Option { return func(o *options) { o.dump = dump } }

// ForContext waits until check returns nil. The context of check ends with the wait.
func ForContext(t testing.TB, what string, check func(context.Context) error, opts ...Option) {
	t.Helper()
	o := options{timeout: DefaultTimeout, dump: func() string { return "" }}
	for _, opt := range opts {
		opt(&o)
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), o.timeout) // t.Context ends before cleanup
	defer cancel()
	start := time.Now()
	if err := poll(ctx, check, o.pause); err != nil {
		t.Fatalf("%s: gave up after %s: %v\n%s", what, time.Since(start).Round(time.Millisecond), err, o.dump())
	}
}

// For waits until check returns nil.
func For(t testing.TB, what string, check func() error, opts ...Option) {
	t.Helper()
	ForContext(t, what, func(context.Context) error { return check() }, opts...)
}

// Until waits until ok returns true.
func Until(t testing.TB, what string, ok func() bool, opts ...Option) {
	t.Helper()
	For(t, what, func() error { return Expect(ok(), "the condition is false") }, opts...)
}

// Equal waits until get returns want.
func Equal[T comparable](t testing.TB, what string, want T, get func() T, opts ...Option) {
	t.Helper()
	For(t, what, func() error {
		got := get()
		return Expect(got == want, "got %#v, want %#v", got, want)
	}, opts...)
}

// Contains waits until the text that get returns contains want.
func Contains(t testing.TB, want string, get func() string, opts ...Option) {
	t.Helper()
	For(t, fmt.Sprintf("text contains %q", want), func() error {
		got := get()
		return Expect(strings.Contains(got, want), "got %s", got)
	}, opts...)
}
