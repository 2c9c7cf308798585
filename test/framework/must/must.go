// Package must ends a test when a step that is expected to succeed returns an error.
package must

import "testing"

// NoError ends the test if err is not nil.
func NoError(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Get returns the value of a call, or ends the test if the call failed: must.Get(os.ReadFile(path))(t).
// The test comes last because Go passes several results only as the sole argument.
func Get[T any](value T, err error) func(testing.TB) T {
	return func(t testing.TB) T {
		t.Helper()
		NoError(t, err)
		return value
	}
}

// OrPanic is like Get for code that has no test at hand or runs in another goroutine.
func OrPanic[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
