package election_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"aether.io/aether/internal/kube/election"
)

func TestDoRunsOnlyDuringTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var term election.Term
		count := func(context.Context) error { return nil }
		if did, _ := term.Do(t.Context(), count); did || term.Active() {
			t.Fatal("Do ran before the term started")
		}
		for range 2 { // a Term is reusable
			ctx, cancel := context.WithCancel(t.Context())
			begun := false
			done := make(chan error, 1)
			go func() { done <- term.Run(ctx, func() { begun = true }) }()
			synctest.Wait()
			if did, err := term.Do(t.Context(), count); !did || err != nil || !begun || !term.Active() {
				t.Fatalf("did %t, %v, begun %t", did, err, begun)
			}
			ended := make(chan error, 1)
			release := make(chan struct{})
			go func() {
				_, err := term.Do(t.Context(), func(ctx context.Context) error {
					<-ctx.Done()
					<-release
					return ctx.Err()
				})
				ended <- err
			}()
			synctest.Wait()
			cancel()
			synctest.Wait()
			select {
			case <-done:
				t.Fatal("Run returned while a call was in flight")
			default:
			}
			if did, _ := term.Do(t.Context(), count); did {
				t.Fatal("Do ran after the term ended")
			}
			close(release)
			if err := <-ended; !errors.Is(err, context.Canceled) {
				t.Fatalf("%v", err)
			}
			if err := <-done; !errors.Is(err, context.Canceled) {
				t.Fatalf("Run: %v", err)
			}
		}
	})
}
