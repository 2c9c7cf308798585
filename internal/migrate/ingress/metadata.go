package ingress

import (
	"maps"
	"path"
	"strings"

	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
)

// copyMetadata gives a route the labels and annotations with which external-dns selects and configures its records.
func (m *migration) copyMetadata(in *source, route object.Object) {
	route.SetLabels(in.routeLabels())
	all := m.dnsAnnotations(in)
	maps.Copy(all, route.GetAnnotations())
	route.SetAnnotations(all)
}

func (in *source) routeLabels() map[string]string {
	kept := map[string]string{}
	var dropped []string
	for _, name := range key.Sorted(in.object.Labels, strings.Compare) {
		if ingressnginx.MarksOwner(name) {
			dropped = append(dropped, name)
		} else {
			kept[name] = in.object.Labels[name]
		}
	}
	if len(dropped) > 0 {
		in.Note(migrate.Info, "metadata.labels", "the routes lack %s, so that no deployment tool prunes them; check the --label-filter of external-dns", strings.Join(dropped, ", "))
	}
	return kept
}

// dnsAnnotations returns the annotations that external-dns reads from a route, and reports the others.
func (m *migration) dnsAnnotations(in *source) map[string]string {
	kept := map[string]string{}
	var dropped []string
	for _, name := range key.Sorted(in.object.Annotations, strings.Compare) {
		switch {
		case ingressnginx.MarksOwner(name), path.Dir(name) == in.prefix:
		case !ingressnginx.IsExternalDNS(name):
			dropped = append(dropped, name)
		case path.Base(name) == "target":
			m.checkDNSTarget(in, name)
		case path.Base(name) == "ingress-hostname-source":
			kept[path.Dir(name)+"/gateway-hostname-source"] = in.object.Annotations[name]
			in.Note(migrate.Warning, expansion.AnnotationField(name), "the routes get gateway-hostname-source; a version of external-dns without it publishes both their hostnames and those of the annotation hostname")
		default:
			kept[name] = in.object.Annotations[name]
		}
	}
	if len(dropped) > 0 {
		in.Note(migrate.Info, annotations, "the routes lack %s; check the --annotation-filter of external-dns", strings.Join(dropped, ", "))
	}
	return kept
}

// checkDNSTarget reports a target that the Gateway lacks. One on the ListenerSet would miss the routes for plain HTTP.
func (m *migration) checkDNSTarget(in *source, annotation string) {
	gateway, target := in.sites[0].VirtualHost.Table.Gateway, in.object.Annotations[annotation]
	if m.objects[gateway.Object(object.Gateway)].GetAnnotations()[annotation] != target {
		in.Note(migrate.Warning, expansion.AnnotationField(annotation), "external-dns reads no target from a route, so the records will no longer point to %s; "+
			"set the annotation on Gateway %s, where it applies to all routes, or keep the Ingress", target, gateway)
	}
}

// checkPublishedAddresses reports the addresses of a class that external-dns does not find on the Gateway.
func (m *migration) checkPublishedAddresses(in *source, gateway key.Name) {
	target := strings.Join(m.expansions[in.key()].Class.Spec.PublishAddresses, ",")
	if target == "" {
		return
	}
	for name, value := range m.objects[gateway.Object(object.Gateway)].GetAnnotations() {
		if ingressnginx.IsExternalDNS(name) && path.Base(name) == "target" && value == target {
			return
		}
	}
	in.Note(migrate.Warning, "", "publishAddresses does not apply to routes; set the target annotation of external-dns on Gateway %s to %s", gateway, target)
}
