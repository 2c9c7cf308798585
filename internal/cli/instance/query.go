package instance

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/validation"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/spelling"
	"aether.io/aether/internal/routing"
)

// Query selects objects. An empty field matches everything.
type Query struct{ Kind, Namespace, Name string }

// ParseQuery accepts KIND, KIND NAME, KIND NAMESPACE/NAME, or Kind/namespace/name as printed in
// tables.
func ParseQuery(args []string, namespace string) (Query, error) {
	q := Query{Namespace: namespace}
	if namespace != "" {
		if err := CheckNamespace(namespace); err != nil {
			return q, fmt.Errorf("-n: %w", err)
		}
	}
	switch len(args) {
	case 0:
		return q, nil
	case 1:
		q.Kind, q.Name, _ = strings.Cut(args[0], "/")
	default:
		q.Kind, q.Name = args[0], args[1]
	}
	if ns, name, both := strings.Cut(q.Name, "/"); both {
		if namespace != "" && namespace != ns {
			return q, fmt.Errorf("the namespace in %s conflicts with -n %s", strings.Join(args, " "), namespace)
		}
		q.Namespace, q.Name = ns, name
	}
	return q, nil
}

// CheckNamespace rejects an invalid namespace name.
func CheckNamespace(name string) error {
	if len(validation.ValidateNamespaceName(name, false)) == 0 {
		return nil
	}
	text := fmt.Sprintf("%q is not a valid namespace name", name)
	if lower := strings.ToLower(name); len(validation.ValidateNamespaceName(lower, false)) == 0 {
		text += "; did you mean " + lower + "?"
	}
	return errors.New(text)
}

func (q Query) matches(object string) bool {
	kind, namespace, name := SplitObjectName(object)
	return (q.Kind == "" || SameKind(kind, q.Kind)) && (q.Namespace == "" || q.Namespace == namespace) && (q.Name == "" || q.Name == name)
}

// SplitObjectName splits Kind/namespace/name or Kind/name.
func SplitObjectName(object string) (kind, namespace, name string) {
	kind, name, _ = strings.Cut(object, "/")
	if ns, n, both := strings.Cut(name, "/"); both {
		return kind, ns, n
	}
	return kind, "", name
}

// notFound returns the error for a query that matched nothing, listing the alternatives.
func (q Query) notFound(objects []string) error {
	var kinds, names []string
	for _, o := range objects {
		kind, namespace, name := SplitObjectName(o)
		kinds = append(kinds, kind)
		if SameKind(kind, q.Kind) {
			names = append(names, strings.TrimPrefix(namespace+"/"+name, "/"))
		}
	}
	slices.Sort(kinds)
	if kinds = slices.Compact(kinds); len(kinds) == 0 {
		return errors.New("no object has a status")
	}
	if len(names) == 0 {
		return q.kindNotFound(kinds)
	}
	names = abridge.List(names, printer.MaxListed)
	want := strings.Trim(q.Namespace+"/"+q.Name, "/")
	if q.Name == "" {
		want = "in namespace " + q.Namespace
	}
	return fmt.Errorf("no status found for %s %s; available: %s", q.Kind, want, strings.Join(names, ", "))
}

// kindNotFound returns the error for a kind without objects, listing the kinds that have some.
func (q Query) kindNotFound(kinds []string) error {
	some := strings.Join(kinds, ", ")
	var known []string
	for _, k := range routing.Kinds() {
		if known = append(known, string(k.Kind)); SameKind(string(k.Kind), q.Kind) {
			return fmt.Errorf("no object of kind %s has a status; kinds with a status: %s", q.Kind, some)
		}
	}
	if like, near := spelling.Nearest(q.Kind, known); near {
		return fmt.Errorf("unknown kind %s; did you mean %s? Kinds with a status: %s", q.Kind, like, some)
	}
	return fmt.Errorf("no status or problem found for %s; kinds with a status: %s", q.Kind, some)
}

// shortNames maps the short names declared in CRDs to lowercase kinds.
func shortNames() map[string]string {
	return map[string]string{"gc": "gatewayclass", "gtw": "gateway", "ing": "ingress", "lset": "listenerset", "btlspolicy": "backendtlspolicy", "mc": "meshconfig"}
}

// SameKind reports whether typed is the singular, plural or short name of kind, ignoring case.
func SameKind(kind, typed string) bool {
	kind, typed = strings.ToLower(kind), strings.ToLower(typed)
	return typed == kind || typed == kind+"s" || typed == kind+"es" || strings.TrimSuffix(kind, "y")+"ies" == typed || shortNames()[typed] == kind
}
