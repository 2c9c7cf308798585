package remote

import (
	"context"
	"encoding/json"
	"fmt"
	"path"

	configv1 "aether.io/aether/api/config/v1"
)

// AccessPolicies returns the policies of a namespace, or of all namespaces if it is "", in API order. It
// returns a [*NotListedError] if the CRD is missing or the user lacks permission.
func (i *Installation) AccessPolicies(ctx context.Context, namespace string) ([]*configv1.AccessPolicy, error) {
	return listPolicies[configv1.AccessPolicy](ctx, i, "accesspolicies", namespace)
}

// EgressPolicies is like [Installation.AccessPolicies].
func (i *Installation) EgressPolicies(ctx context.Context, namespace string) ([]*configv1.EgressPolicy, error) {
	return listPolicies[configv1.EgressPolicy](ctx, i, "egresspolicies", namespace)
}

func listPolicies[T any](ctx context.Context, i *Installation, resource, namespace string) ([]*T, error) {
	prefix := path.Join("/apis", configv1.GroupVersion().String())
	if namespace != "" {
		prefix = path.Join(prefix, "namespaces", namespace)
	}
	items, err := i.List(ctx, path.Join(prefix, resource))
	if err != nil {
		return nil, err
	}
	policies := make([]*T, len(items))
	for n, item := range items {
		p := new(T)
		if err := json.Unmarshal(item, p); err != nil {
			return nil, fmt.Errorf("decode item %d of %s: %w", n, resource, err)
		}
		policies[n] = p
	}
	return policies, nil
}
