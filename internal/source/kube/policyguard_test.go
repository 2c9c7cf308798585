package kube

import (
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/run"
)

// useRecord is the record of a policyGuard.
type useRecord struct {
	used uint64
	err  error
}

func (r *useRecord) Load(context.Context) (uint64, error) { return r.used, r.err }

func (r *useRecord) Save(_ context.Context, used uint64) error {
	r.used = used
	return r.err
}

func TestTheSourceWaitsForTheCRDOfUsedAuthPolicies(t *testing.T) {
	for name, tt := range map[string]struct {
		record    useRecord
		installed bool
		fault     string
	}{
		"installed":                   {useRecord{used: 1}, true, ""},
		"missing and never used":      {useRecord{}, false, ""},
		"missing after use":           {useRecord{used: 1}, false, AuthPoliciesAnnotation},
		"missing with an unknown use": {useRecord{err: errors.New("forbidden")}, false, "forbidden"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				in, guard := newBatcher(0, time.Now), &policyGuard{PolicyRecord: PolicyRecord{object.AuthPolicy, AuthPoliciesAnnotation, &tt.record}}
				installed, done := make(chan struct{}), make(chan struct{})
				go func() {
					defer close(done)
					guard.await(t.Context(), in, "authpolicies", func(context.Context) (bool, error) {
						select {
						case <-installed:
							return true, nil
						default:
							return tt.installed, nil
						}
					})
				}()
				synctest.Wait()
				if faults := in.health().Faults; (len(faults) == 0) != (tt.fault == "") || len(faults) > 0 && !strings.Contains(faults[0].Message, tt.fault) {
					t.Errorf("faults are %v, want %q", faults, tt.fault)
				}
				close(installed)
				<-done
				if faults := in.health().Faults; len(faults) > 0 {
					t.Errorf("faults remain with the CRD: %v", faults)
				}
			})
		})
	}
}

func TestTheFirstAuthPolicyIsRecorded(t *testing.T) {
	var record useRecord
	guard := &policyGuard{PolicyRecord: PolicyRecord{Kind: object.AuthPolicy, Store: &record}, used: run.NewSignal()}
	s := &Source{log: slog.New(slog.DiscardHandler)}
	guard.observing(nil)(object.Key{Kind: object.AuthPolicy}, nil)
	s.recordPolicyUse(t.Context(), guard)
	if record.used != 1 {
		t.Errorf("the record is %d, want 1", record.used)
	}
}
