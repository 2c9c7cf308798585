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
	prefix := path.Join("/apis", configv1.GroupVersion().String())
	if namespace != "" {
		prefix = path.Join(prefix, "namespaces", namespace)
	}
	items, err := i.List(ctx, path.Join(prefix, "accesspolicies"))
	if err != nil {
		return nil, err
	}
	policies := make([]*configv1.AccessPolicy, len(items))
	for n, item := range items {
		p := &configv1.AccessPolicy{}
		if err := json.Unmarshal(item, p); err != nil {
			return nil, fmt.Errorf("decode AccessPolicy %s/%s: %w", p.Namespace, p.Name, err)
		}
		policies[n] = p
	}
	return policies, nil
}
