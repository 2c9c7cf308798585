package ingress

import (
	"cmp"
	"slices"

	networkingv1 "k8s.io/api/networking/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/route"
)

// annotations is the field for a note that concerns no single annotation.
const annotations = "metadata.annotations"

// source is an object that is converted: a selected Ingress, or a controller.
type source struct {
	migrate.Section
	name    key.Name
	object  *networkingv1.Ingress // nil for a controller
	sites   []*site
	guarded map[[2]string]bool // by host and rule name: see [rule]
	closed  bool               // all rules must answer 503
	nginx   bool               // its class has the dialect IngressNginx
	prefix  string             // the prefix of the annotations that its class reads
	http    hcm.Config         // the settings of its Gateway

	listeners []*listener
	sets      []*gatewayv1.ListenerSet
	grants    []grant
	needs     *needs // the settings that its Gateway needs, shared with the Gateway's other sources
}

// site is a host of a selected Ingress on one listener.
type site struct {
	route.ExpandedSite
	ingress *source
	rules   []*rule
	parents []gatewayv1.ParentReference
	closed  bool
}

// grant is a reference to another namespace.
type grant struct {
	kind      object.Kind
	namespace string
	to        object.Key
}

func newSource(o *networkingv1.Ingress, x route.Expansion) *source {
	in := &source{name: key.Name{Namespace: o.Namespace, Name: o.Name}, object: o, guarded: map[[2]string]bool{}}
	in.Subject = in.key().String()
	in.nginx = x.Class.Spec.Dialect == configv1.IngressDialectNginx
	in.prefix = cmp.Or(x.Class.Spec.AnnotationPrefix, nginx.DefaultPrefix)
	for _, s := range x.Sites {
		in.sites = append(in.sites, &site{ExpandedSite: s, ingress: in})
		for i := range s.Rules {
			if s.Rules[i].Unlogged {
				in.Note(migrate.Warning, annotations, "enable-access-log is not converted, so the Gateway's MeshConfig decides whether the requests are logged")
			}
			if r := &s.Rules[i]; restricts(r) {
				in.guarded[[2]string{s.Name, r.Name}] = true
			}
		}
	}
	return in
}

// closeForeignPasswords closes an Ingress whose passwords an AuthPolicy cannot reference.
func (in *source) closeForeignPasswords() {
	for _, s := range in.sites {
		if i := slices.IndexFunc(s.Rules, func(r expansion.Rule) bool { return r.Options.SecretNamespace != "" }); i >= 0 {
			in.closed = true
			in.Note(migrate.Error, s.Rules[i].Fields["basic"], "all rules answer 503, because an AuthPolicy reads only the Secrets of its own namespace; copy the Secret, and name the copy")
			return
		}
	}
}

func (in *source) key() object.Key { return in.name.Object(object.Ingress) }

// namespaceOf returns the namespace for a reference, or nil if it is the default.
func (in *source) namespaceOf(to key.Name) *gatewayv1.Namespace {
	if to.Namespace == in.name.Namespace {
		return nil
	}
	return new(gatewayv1.Namespace(to.Namespace))
}

func (in *source) serviceRef(from object.Kind, b expansion.Backend) gatewayv1.BackendObjectReference {
	ref := gatewayv1.BackendObjectReference{Name: gatewayv1.ObjectName(b.Service.Name), Namespace: in.namespaceOf(b.Service), Port: &b.Port}
	in.grantService(from, ref)
	return ref
}

func (in *source) grantService(from object.Kind, ref gatewayv1.BackendObjectReference) {
	in.grant(from, in.name.Namespace, key.Resolve(in.name.Namespace, ref.Namespace, ref.Name).Object(object.Service))
}

func (in *source) grant(from object.Kind, namespace string, to object.Key) {
	if namespace != to.Namespace {
		in.grants = slice.AppendNew(in.grants, grant{from, namespace, to})
	}
}

// grantObjects returns a ReferenceGrant for each object that a source references in another namespace.
func (m *migration) grantObjects(in *source) (list []object.Object) {
	grants := map[object.Key]*gatewayv1.ReferenceGrant{}
	for _, g := range in.grants {
		if grants[g.to] == nil {
			to := gatewayv1.ReferenceGrantTo{Kind: gatewayv1.Kind(g.to.Kind), Name: new(gatewayv1.ObjectName(g.to.Name))}
			grants[g.to] = &gatewayv1.ReferenceGrant{Spec: gatewayv1.ReferenceGrantSpec{To: []gatewayv1.ReferenceGrantTo{to}}}
			list = append(list, m.name(in, object.ReferenceGrant, key.Name{Namespace: g.to.Namespace, Name: in.name.Namespace + "." + in.name.Name}, grants[g.to]))
		}
		d, _ := routing.Describe(g.kind)
		spec := &grants[g.to].Spec
		spec.From = append(spec.From, gatewayv1.ReferenceGrantFrom{Group: gatewayv1.Group(d.Resource.Group), Kind: gatewayv1.Kind(g.kind), Namespace: gatewayv1.Namespace(g.namespace)})
	}
	return list
}

// name gives an object its kind, and a name that no other object has or is meant to have.
func (m *migration) name(in *source, kind object.Kind, wanted key.Name, o object.Object) object.Object {
	k := migrate.FreeKey(wanted.Object(kind), func(k object.Key) bool {
		namesake := key.NameOf(k).Object(object.Ingress)
		reserved := namesake != in.key() && m.translation.Documents[namesake] != nil
		return reserved || m.names[k] || m.translation.Documents[k] != nil
	})
	m.names[k] = true
	o.SetAnnotations(map[string]string{foreign.OriginAnnotation: in.name.String()})
	return migrate.Identify(k, o)
}

// convert sets the objects of an Ingress. Policies precede their routes, so that no route is served without them.
// If an object would be rejected, the Ingress is converted again with all rules closed.
func (m *migration) convert(in *source) error {
	for {
		routes := m.routes(in)
		policies, listeners := m.policyObjects(in, routes), m.listenerObjects(in)
		in.Objects = slices.Concat(m.grantObjects(in), policies, listeners)
		for _, r := range routes {
			in.Objects = append(in.Objects, r.object)
		}
		problem, err := m.config.Problem(in.Objects)
		switch {
		case problem == "":
			return err
		case in.closed:
			in.Objects = nil
			in.Note(migrate.Error, "", "nothing is printed, because it would be invalid; keep the Ingress: %s", problem)
			return nil
		}
		in.Note(migrate.Error, "", "all rules answer 503, because the result would be invalid: %s", problem)
		for _, o := range in.Objects {
			if kind := migrate.KindOf(o); kind != object.ListenerSet {
				delete(m.names, object.Key{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()})
			}
		}
		in.closed, in.grants = true, nil
	}
}
