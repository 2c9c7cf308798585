package kube

import (
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/routing/ingress/expansion"
)

func TestOnlyConfigMapsWithHeadersKeepTheirEntries(t *testing.T) {
	for name, c := range map[string]struct {
		data   map[string]string
		usable bool
	}{
		"headers":       {map[string]string{"X-A": "a", "X-B": "b; c"}, true},
		"no entries":    {nil, true},
		"a file":        {map[string]string{"X-A": "a", "app.yaml": "b"}, false},
		"a line break":  {map[string]string{"X-A": "a\nX-B: b"}, false},
		"a large value": {map[string]string{"X-A": strings.Repeat("a", 8<<10), "jwks": "{}"}, false},
	} {
		o := &corev1.ConfigMap{Data: maps.Clone(c.data)}
		trimConfigMap(o)
		got, err := expansion.HeadersOf(o)
		if (err == nil) != c.usable || c.usable && !maps.Equal(got, c.data) || o.Size() > 100 {
			t.Errorf("%s: got %v and %v from %d bytes", name, got, err, o.Size())
		}
	}
}
