package kube

import (
	"context"
	"fmt"
	"slices"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/backoff"
	"aether.io/aether/internal/process/logkey"
	"aether.io/aether/internal/process/run"
	"aether.io/aether/internal/source"
)

// AuthPoliciesAnnotation is the ConfigMap annotation that is 1 once the installation has had an AuthPolicy.
const AuthPoliciesAnnotation = "config.aether.io/uses-auth-policies"

// policyGuard keeps the source from starting without the AuthPolicy CRD once policies have been in use.
// Deleting the CRD deletes the policies, so a restart would make their routes public.
type policyGuard struct {
	store EpochStore // holds 1 after the first policy
	used  run.Signal
}

// observing returns a Config.OnObject that notes AuthPolicies, and then calls next unless it is nil.
func (g *policyGuard) observing(next func(object.Key, object.Object)) func(object.Key, object.Object) {
	return func(k object.Key, o object.Object) {
		if k.Kind == object.AuthPolicy {
			g.used.Send()
		}
		if next != nil {
			next(k, o)
		}
	}
}

// await returns once the CRD exists or is known not to be needed, or ctx is done. It reports a fault meanwhile.
func (g *policyGuard) await(ctx context.Context, in *batcher, crdName string, exists func(context.Context) (bool, error)) {
	defer in.fault(crdSubject(crdName), source.Refused, "")
	retry := backoff.Exact(minBackoff, maxBackoff)
	for {
		why := g.obstacle(ctx, exists)
		if why == "" {
			return
		}
		in.fault(crdSubject(crdName), source.Refused, why)
		if retry.Wait(ctx) != nil {
			return
		}
	}
}

// obstacle returns why the source must not start yet, or "".
func (g *policyGuard) obstacle(ctx context.Context, exists func(context.Context) (bool, error)) string {
	installed, crdErr := exists(ctx)
	if installed {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	switch used, err := g.store.Load(ctx); {
	case err == nil && used == 0:
		return ""
	case crdErr != nil:
		return fmt.Sprintf("cannot be read: %v", crdErr)
	case err != nil:
		return fmt.Sprintf("is not installed, and the record of its use cannot be read: %v", err)
	}
	return "is not installed, but AuthPolicies were in use, so their routes would become public; install the CRD and apply the policies, " +
		"or remove the annotation " + AuthPoliciesAnnotation + " from the trust bundle ConfigMap to continue without them"
}

// recordPolicyUse waits for the first AuthPolicy and stores that fact. It returns then, or when ctx is done.
func (s *Source) recordPolicyUse(ctx context.Context) {
	select {
	case <-ctx.Done():
		return
	case <-s.guard.used:
	}
	retry := backoff.Exact(minBackoff, maxBackoff)
	for {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		err := s.guard.store.Save(attempt, 1)
		cancel()
		if err == nil || retry.Wait(ctx) != nil {
			return
		}
		if retry.Failures() == 1 {
			s.log.Warn("cannot record that AuthPolicies are in use; will retry", logkey.Error, err)
		}
	}
}

// awaitPolicyCRD applies the guard, if there is one. It fails only if a client cannot be created.
func (s *Source) awaitPolicyCRD(ctx context.Context) error {
	i := slices.IndexFunc(s.kinds, func(k kind) bool { return k.Name == object.AuthPolicy })
	if s.guard == nil || i < 0 {
		return nil
	}
	exists, err := s.crdCheck(s.kinds[i])
	if err == nil {
		s.guard.await(ctx, s.batcher, s.kinds[i].crdName(), exists)
	}
	return err
}
