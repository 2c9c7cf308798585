package check

import (
	"context"

	authorizationv1 "k8s.io/api/authorization/v1"

	"aether.io/aether/internal/cli/remote"
)

// reviewRelease finds the permissions that the release's ServiceAccounts lack.
func (g *gatherer) reviewRelease(ctx context.Context) {
	g.missing = lacking(releasePermissions(g.settings), func(p permission) (bool, error) {
		review, err := remote.Review(ctx, g.cluster, authorizationv1.SchemeGroupVersion.WithResource("subjectaccessreviews"), &authorizationv1.SubjectAccessReview{
			Spec: authorizationv1.SubjectAccessReviewSpec{
				User:               "system:serviceaccount:" + g.namespace + ":" + p.account,
				Groups:             []string{"system:serviceaccounts", "system:serviceaccounts:" + g.namespace, "system:authenticated"},
				ResourceAttributes: p.attributes(),
			},
		})
		return err == nil && review.Status.Allowed, orTimeout(ctx, err)
	})
}

// reviewInstaller finds the permissions that the user lacks to install the chart. Kubernetes lets a
// user grant only the permissions that the user holds, unless the user may escalate and bind roles.
func (g *gatherer) reviewInstaller(ctx context.Context) {
	allowed := func(p permission) (bool, error) {
		review, err := remote.Review(ctx, g.cluster, authorizationv1.SchemeGroupVersion.WithResource("selfsubjectaccessreviews"), &authorizationv1.SelfSubjectAccessReview{
			Spec: authorizationv1.SelfSubjectAccessReviewSpec{ResourceAttributes: p.attributes()},
		})
		return err == nil && review.Status.Allowed, orTimeout(ctx, err)
	}
	g.missing = lacking(installerPermissions(g.facts), allowed)
	if len(g.missing.value) == 0 && len(lacking(grantPermissions(g.namespace), allowed).value) > 0 {
		g.missing = concat(g.missing, lacking(releasePermissions(g.settings), allowed))
	}
}

// lacking returns the permissions that are not allowed. It stops early if the first review fails.
func lacking(all []permission, allowed func(permission) (bool, error)) fact[[]permission] {
	review := func(p permission) fact[[]permission] {
		if ok, err := allowed(p); ok || err != nil {
			return fact[[]permission]{err: err}
		}
		return factOf([]permission{p}, nil)
	}
	first := review(all[0])
	if first.err != nil {
		return first
	}
	return concat(first, concat(each(all[1:], review)...))
}
