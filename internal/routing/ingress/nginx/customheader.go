package nginx

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/routing/httprule"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

const customHeaders = "custom-headers"

// ConfigMaps returns the ConfigMaps that the annotations of an Ingress may name, under any prefix.
func ConfigMaps(o *networkingv1.Ingress) (names []key.Name) {
	for annotation, value := range o.Annotations {
		if !strings.HasSuffix(annotation, "/"+customHeaders) {
			continue
		}
		if name := localConfigMap(o.Namespace, value); name != "" {
			names = append(names, key.Name{Namespace: o.Namespace, Name: name})
		}
	}
	slices.SortFunc(names, key.Name.Compare)
	return names
}

// localConfigMap reads name or namespace/name. It returns "" for another namespace or an invalid name.
func localConfigMap(namespace, text string) string {
	n, valid := parseReference(namespace, strings.TrimSpace(text))
	if !valid || n.Namespace != namespace || len(validation.IsDNS1123Subdomain(n.Name)) > 0 {
		return ""
	}
	return n.Name
}

// headersFrom reads custom-headers. A class has no default for it, because the source holds only the ConfigMaps that
// an Ingress names itself.
func (r *reader) headersFrom() string {
	text, namespace := r.text(customHeaders), r.in.object.Namespace
	if text == "" {
		return ""
	}
	name := localConfigMap(namespace, r.values[customHeaders])
	if name == "" {
		r.differs(customHeaders, "the headers of %q are not set, because the Ingress itself must name a ConfigMap in namespace %s", text, namespace)
	}
	return name
}

// customHeaders returns the response headers from the ConfigMap of a location. As in ingress-nginx, an error closes it.
func (x *run) customHeaders(s state) (list []header, err error) {
	in := s.at.ingress
	if in.headersFrom == "" || s.at.kind == fromSnippet {
		return nil, nil
	}
	from, field := key.Name{Namespace: in.object.Namespace, Name: in.headersFrom}, x.fieldOf(s, in.field(customHeaders))
	entries, err := x.env.Headers(from)
	if errors.Is(err, expansion.ErrUnknownEntries) {
		x.note(finding(report.ReasonBehaviorDiffers, field, 0, "ConfigMap %s %v, so its headers are neither checked nor converted; add it", from, err))
	} else if err != nil {
		return nil, fmt.Errorf("ConfigMap %s %w", from, err)
	}
	allowed := in.class.Spec.AllowedResponseHeaders
	for _, name := range key.Sorted(entries, strings.Compare) {
		switch lower := strings.ToLower(name); {
		case len(allowed) > 0 && !slices.Contains(allowed, name):
			return nil, fmt.Errorf("ConfigMap %s has the header %s, but allowedResponseHeaders of IngressParameters %s lacks it", from, name, in.class.Parameters)
		case httprule.Manages(lower, false) || lower == "host":
			x.ignored(field, "the proxy manages the header %s itself", lower)
		default:
			list = append(list, header{name: lower, value: strings.TrimSpace(entries[name]), literal: true, field: field})
		}
	}
	return list, nil
}

// allowedHeaders converts the list of the names that custom-headers can set.
func (r *configReader) allowedHeaders() {
	const name = "global-allowed-response-headers"
	for _, item := range r.list(name) {
		if expansion.IsHeaderName(item) {
			r.Ingress.AllowedResponseHeaders = append(r.Ingress.AllowedResponseHeaders, item)
		} else {
			r.differs(name, "%q is not the name of a header, so it is omitted", item)
		}
	}
}
