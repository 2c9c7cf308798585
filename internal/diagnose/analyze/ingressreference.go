package analyze

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/ingress"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/store"
)

// secretUse is the content that an Ingress expects in a Secret.
type secretUse uint8

const (
	anyCertificate  secretUse = iota // a certificate or CA for any name
	hostCertificate                  // a certificate for the hosts that the Ingress lists
	passwordFile
	passwordEntries // an entry for each user
)

// annotationsPath is the field of a reference that a dialect finds outside the spec.
const annotationsPath = "metadata.annotations"

// readIngresses gives each Ingress a class where possible, and adds the references of those that Aether then serves.
func (a *analysis) readIngresses() {
	a.completeIngressClasses()
	keys := a.keysOf(object.Ingress)
	if len(keys) == 0 {
		return
	}
	var graph incremental.Graph
	entries := store.New(&graph)
	ingresses := ingress.New(&graph, entries)
	inspect := func(read func(*incremental.Node), kinds ...object.Kind) {
		for k, o := range a.objects {
			if slices.Contains(kinds, k.Kind) {
				entries.Set(k, store.Entry{Object: o})
			}
		}
		graph.Recompute()
		graph.Read(read)
	}
	inspect(func(c *incremental.Node) {
		a.assumeIngressClass(func(name string) bool { return ingresses.ClassNamed(c, name) != nil })
	}, object.Namespace, object.Ingress, object.IngressClass, object.IngressParameters)
	inspect(func(c *incremental.Node) {
		for _, k := range keys {
			o := a.objects[k].(*networkingv1.Ingress)
			switch class := ingresses.ClassNamed(c, ingress.ClassName(o)); {
			case class == nil || class.Invalid != "":
			case ingresses.Class(c, key.NameOf(k)) == nil:
				a.report(k, code.IngressOfAnother, "metadata.namespace", "is not analyzed, because its class does not select namespace %s, or the input lacks that Namespace", k.Namespace)
			case ingresses.Rejection(c, key.NameOf(k)).IsZero():
				w := &ingressWalk{a: a, from: k}
				w.spec(&o.Spec)
				w.expand(ingresses.Expander(c, o, w.env()))
				a.refs = append(a.refs, w.found...)
			}
		}
	}, object.IngressClass, object.IngressParameters)
}

// ingressWalk collects the references of an Ingress. Only its dialect knows those in annotations, so the walk expands
// the Ingress and records the objects that the dialect asks for.
type ingressWalk struct {
	a     *analysis
	from  object.Key
	found []reference
}

// add records the first reference to each Secret and Service port.
func (w *ingressWalk) add(r reference) {
	r.From = w.from
	if !slices.ContainsFunc(w.found, func(o reference) bool {
		return o.To == r.To && o.Port == r.Port && o.PortName == r.PortName && o.Use == r.Use
	}) {
		w.found = append(w.found, r)
	}
}

func (w *ingressWalk) backend(b expansion.Backend) {
	r := reference{Path: cmp.Or(b.Field, annotationsPath), To: b.Service.Object(object.Service), Port: b.Port, PortName: b.PortName}
	if r.Port == 0 && r.PortName == "" { // any first port will do
		r.Port = 80
	}
	if s, is := w.a.objects[r.To].(*corev1.Service); is && s.Spec.Type == corev1.ServiceTypeExternalName {
		w.a.mayUseExternalNames = true
	}
	w.add(r)
}

func (w *ingressWalk) spec(spec *networkingv1.IngressSpec) {
	backend := func(b *networkingv1.IngressBackend, field string) {
		if to, isService := expansion.BackendOf(w.from.Namespace, b, field); isService {
			w.backend(to)
		}
	}
	backend(spec.DefaultBackend, "spec.defaultBackend")
	for i, rule := range spec.Rules {
		for j := 0; rule.HTTP != nil && j < len(rule.HTTP.Paths); j++ {
			backend(&rule.HTTP.Paths[j].Backend, expansion.FieldOf(expansion.PathName(i, j))+".backend")
		}
	}
	for i, entry := range spec.TLS {
		if entry.SecretName != "" {
			w.secret(fmt.Sprintf("spec.tls[%d].secretName", i), key.Name{Namespace: w.from.Namespace, Name: entry.SecretName}, hostCertificate)
		}
	}
}

func (w *ingressWalk) secret(path string, n key.Name, use secretUse) {
	w.add(reference{Path: path, To: n.Object(object.Secret), Use: use})
}

// env answers so that the dialect asks for every object that it could use.
func (w *ingressWalk) env() expansion.Env {
	own := func(b expansion.Backend) {
		if b.Field == "" { // other backends are in the spec of this or another Ingress
			w.backend(b)
		}
	}
	return expansion.Env{
		Exists: func(n key.Name) bool {
			k := n.Object(object.Service)
			return w.a.exists(k) || n.Namespace == w.from.Namespace && w.a.mayStub(k)
		},
		Serves:       func(b expansion.Backend) bool { own(b); return false },
		HasTLSPolicy: func(expansion.Backend) bool { return true },
		Port: func(b expansion.Backend) (int32, condition.Problem) {
			own(b)
			return max(b.Port, 1), condition.Problem{}
		},
		Headers: func(n key.Name) (map[string]string, error) {
			if n.Namespace == w.from.Namespace {
				w.add(reference{Path: annotationsPath, To: n.Object(object.ConfigMap)})
			}
			return nil, expansion.ErrUnknownEntries
		},
		MatchesClientAddress: true,
		CAProblem: func(n key.Name) string {
			if slices.Contains(ingress.Credentials(w.a.objects[w.from]), n.Object(object.Secret)) {
				w.secret(annotationsPath, n, anyCertificate)
			}
			return ""
		},
		RequestBuffer:      func() uint64 { return 0 },
		ResponseHeadersKiB: func() uint32 { return 0 },
	}
}

func (w *ingressWalk) upstream(u expansion.Upstream) {
	if u.TLS != nil && u.TLS.Secret != "" {
		w.secret(u.TLS.Field, key.Name{Namespace: w.from.Namespace, Name: u.TLS.Secret}, anyCertificate)
	}
	switch {
	case u.Mirror == nil:
	case u.Mirror.Service == key.Name{}:
		w.a.mayUseExternalNames = true
	default:
		w.backend(u.Mirror.Backend)
	}
}

func (w *ingressWalk) expand(e expansion.Expander) {
	for _, h := range e.Hosts() {
		for _, rule := range e.Rules(expansion.Site{Host: h.Name, Secure: true}) {
			if rule.Owner == key.NameOf(w.from) {
				w.upstream(rule.Upstream)
			}
			for _, b := range rule.Backends {
				if b.Field == "" && rule.Name == expansion.DefaultRule { // the default backend of the class
					w.backend(b)
				}
			}
			if rule.Auth != nil && rule.Auth.External != nil && rule.Auth.External.BackendRef.Name == "" {
				w.a.mayUseExternalNames = true
			}
			if rule.Auth == nil || rule.Auth.Basic == nil || rule.Owner != key.NameOf(w.from) {
				continue
			}
			use := passwordFile
			if rule.Options.UserPerEntry {
				use = passwordEntries
			}
			w.secret(cmp.Or(rule.Fields["basic"], annotationsPath), key.Name{Namespace: cmp.Or(rule.Options.SecretNamespace, w.from.Namespace), Name: string(rule.Auth.Basic.SecretRef.Name)}, use)
		}
	}
}
