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

// Each of these ConfigMap annotations is 1 once the installation has had a policy of its kind.
const (
	AuthPoliciesAnnotation       = "config.aether.io/uses-auth-policies"
	InspectionPoliciesAnnotation = "config.aether.io/uses-inspection-policies"
)

// PolicyRecord remembers that the policies of a kind were in use.
type PolicyRecord struct {
	Kind       object.Kind
	Annotation string
	Store      EpochStore // It holds 1 after the first policy.
}

// policyGuard keeps the source from starting without a CRD once its policies have been in use.
// Deleting the CRD deletes the policies, so a restart would make their routes public.
type policyGuard struct {
	PolicyRecord
	used run.Signal
}

// observing returns a Config.OnObject that notes the policies, and then calls next unless it is nil.
func (g *policyGuard) observing(next func(object.Key, object.Object)) func(object.Key, object.Object) {
	return func(k object.Key, o object.Object) {
		if k.Kind == g.Kind {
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
	switch used, err := g.Store.Load(ctx); {
	case err == nil && used == 0:
		return ""
	case crdErr != nil:
		return fmt.Sprintf("cannot be read: %v", crdErr)
	case err != nil:
		return fmt.Sprintf("is not installed, and the record of its use cannot be read: %v", err)
	}
	return "is not installed, but its policies were in use, so their routes would become public; install the CRD and apply the policies, " +
		"or remove the annotation " + g.Annotation + " from the trust bundle ConfigMap to continue without them"
}

// recordPolicyUse waits for the first policy and stores that fact. It returns then, or when ctx is done.
func (s *Source) recordPolicyUse(ctx context.Context, g *policyGuard) {
	select {
	case <-ctx.Done():
		return
	case <-g.used:
	}
	retry := backoff.Exact(minBackoff, maxBackoff)
	for {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		err := g.Store.Save(attempt, 1)
		cancel()
		if err == nil || retry.Wait(ctx) != nil {
			return
		}
		if retry.Failures() == 1 {
			s.log.Warn("cannot record that policies are in use; will retry", logkey.Object, g.Kind, logkey.Error, err)
		}
	}
}

// awaitPolicyCRDs applies the guards. It fails only if a client cannot be created.
func (s *Source) awaitPolicyCRDs(ctx context.Context) error {
	for _, g := range s.guards {
		i := slices.IndexFunc(s.kinds, func(k kind) bool { return k.Name == g.Kind })
		if i < 0 {
			continue
		}
		exists, err := s.crdCheck(s.kinds[i])
		if err != nil {
			return err
		}
		g.await(ctx, s.batcher, s.kinds[i].crdName(), exists)
	}
	return nil
}
