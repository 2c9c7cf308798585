package console

import (
	"context"

	"k8s.io/apimachinery/pkg/util/sets"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
)

// readinessFunc reports for each Service of a namespace whether it has a ready endpoint.
type readinessFunc func(ctx context.Context, namespace string) (map[string]bool, error)

// unreadyServices returns the Services that an analysis reports for their lack of endpoints.
func unreadyServices(findings []analyze.Finding) (list []object.Key) {
	for _, f := range findings {
		if f.Code == code.NoEndpoints && f.Ref.Kind == object.Service {
			list = append(list, f.Ref)
		}
		if f.Code == code.UnreadyService {
			list = append(list, f.Key)
		}
	}
	return list
}

// loadRecovered returns the unready Services of the last analysis that have an endpoint now, and expires the analysis
// for each new one. No status shows that change. A Service that only lacks one port expires it just once.
func (c *Console) loadRecovered(ctx context.Context, last sets.Set[object.Key], readiness readinessFunc) (sets.Set[object.Key], error) {
	o := c.objects.want().value
	if o == nil {
		return last, nil
	}
	recovered, ready := sets.New[object.Key](), map[string]map[string]bool{}
	for _, k := range o.unready {
		_, isRead := ready[k.Namespace]
		if !isRead && len(ready) < maxNamespaces {
			services, err := readiness(ctx, k.Namespace)
			if err != nil {
				return last, err
			}
			ready[k.Namespace] = services
		}
		if ready[k.Namespace][k.Name] {
			recovered.Insert(k)
		}
	}
	if !last.IsSuperset(recovered) {
		c.objects.expire()
	}
	return recovered, nil
}
