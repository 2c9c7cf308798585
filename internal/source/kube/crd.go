package kube

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/gatewayapi"
	"aether.io/aether/internal/source"
)

const crdResource = "customresourcedefinitions"

// crdWatcher starts and stops the watch on each custom kind as its CRD is installed, changed or
// deleted, and describes the Gateway API CRDs to the routing graph.
type crdWatcher struct {
	kinds   map[string][]kind // by CRD name; one entry per watched namespace, or one for all
	batcher *batcher
	start   func(kind)           // starts a watch
	stop    func(kind)           // stops a watch but keeps its objects
	served  map[string]servedCRD // CRDs whose kind is being watched
	stale   map[string]bool      // CRDs that became unavailable; their objects stay in effect
	listed  bool                 // the first list of CRDs has arrived

	releases  map[string]string // see [gatewayapi.Installed.Releases]
	published *gatewayapi.Installed
}

// servedCRD is the state of a CRD when its watches started.
type servedCRD struct {
	uid        types.UID
	generation int64
	fields     []string
}

var _ cache.TransformingStore = (*crdWatcher)(nil)

func newCRDWatcher(in *batcher, start, stop func(kind)) *crdWatcher {
	return &crdWatcher{
		kinds: map[string][]kind{}, batcher: in, start: start, stop: stop,
		served: map[string]servedCRD{}, stale: map[string]bool{}, releases: map[string]string{},
	}
}

func asCRD(o any) (*apiextensionsv1.CustomResourceDefinition, error) {
	def, ok := o.(*apiextensionsv1.CustomResourceDefinition)
	if !ok {
		return nil, fmt.Errorf("expected a CustomResourceDefinition, got %T", o)
	}
	return def, nil
}

// Transformer discards the schemas of unrelated CRDs, which can total hundreds of megabytes.
func (d *crdWatcher) Transformer() cache.TransformFunc {
	return func(o any) (any, error) {
		def, err := asCRD(o)
		if err != nil {
			return nil, err
		}
		def.ManagedFields = nil
		def.Annotations = map[string]string{consts.BundleVersionAnnotation: def.Annotations[consts.BundleVersionAnnotation]}
		if len(d.kinds[def.Name]) == 0 {
			def.Spec = apiextensionsv1.CustomResourceDefinitionSpec{}
		}
		return def, nil
	}
}

func (d *crdWatcher) Add(o any) error { return d.Update(o) }

func (d *crdWatcher) Update(o any) error {
	def, err := asCRD(o)
	if err != nil {
		return err
	}
	d.observe(def)
	d.publish()
	return nil
}

func (d *crdWatcher) Delete(o any) error {
	def, err := asCRD(o)
	if err != nil {
		return err
	}
	delete(d.releases, def.Name)
	if list := d.kinds[def.Name]; len(list) > 0 {
		d.markUnavailable(list[0], "is not installed any more")
	}
	d.publish()
	return nil
}

// Replace handles a full list of CRDs. The first list determines which kinds must sync.
func (d *crdWatcher) Replace(list []any, _ string) error {
	missing := maps.Clone(d.kinds)
	clear(d.releases)
	for _, o := range list {
		def, err := asCRD(o)
		if err != nil {
			return err
		}
		d.observe(def)
		delete(missing, def.Name)
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		d.markUnavailable(missing[name][0], "is not installed")
	}
	d.publish()
	if !d.listed {
		d.listed = true
		d.batcher.complete()
	}
	return nil
}

func (d *crdWatcher) Resync() error { return nil }

// observe applies the current state of one CRD.
func (d *crdWatcher) observe(def *apiextensionsv1.CustomResourceDefinition) {
	if isGatewayAPI(def.Name) {
		d.releases[def.Name] = def.Annotations[consts.BundleVersionAnnotation]
	}
	if len(d.kinds[def.Name]) == 0 {
		return
	}
	k := d.kinds[def.Name][0]
	version, reason := bestVersion(def, k)
	switch {
	case def.DeletionTimestamp != nil:
		d.markUnavailable(k, "is being deleted")
	case !established(def):
		d.markUnavailable(k, "is not established yet")
	case version == nil:
		k.Optional = k.Optional && !k.Policy // traffic would flow without the unreadable policies
		d.markUnavailable(k, reason)
		if k.FailClosed && !d.listed { // policies may exist, so do not start without them
			for _, one := range d.kinds[def.Name] {
				d.batcher.expect(one.watchKey())
			}
		}
	default:
		d.batcher.fault(crdSubject(def.Name), source.Warning, unsupportedRelease(def))
		d.watch(def, version)
	}
}

// watch starts the watches of a CRD, and restarts them after its spec has changed: an open watch keeps
// its version, and prunes objects with the previous schema. The objects stay in effect meanwhile.
func (d *crdWatcher) watch(def *apiextensionsv1.CustomResourceDefinition, version *apiextensionsv1.CustomResourceDefinitionVersion) {
	old, watched := d.served[def.Name]
	if watched && old.uid == def.UID && old.generation == def.Generation {
		return
	}
	d.served[def.Name] = servedCRD{uid: def.UID, generation: def.Generation, fields: schemaFields(version)}
	delete(d.stale, def.Name)
	for _, k := range d.kinds[def.Name] {
		if watched {
			d.stop(k)
		}
		k.Served = version.Name
		d.batcher.expect(k.watchKey())
		d.start(k)
	}
}

// markUnavailable stops watching a kind and reports the reason. The last known objects stay in effect,
// because deleting a CRD must not interrupt traffic.
func (d *crdWatcher) markUnavailable(k kind, reason string) {
	if _, watched := d.served[k.crdName()]; watched {
		delete(d.served, k.crdName())
		d.stale[k.crdName()] = true
		for _, one := range d.kinds[k.crdName()] {
			d.stop(one)
		}
	}
	if d.stale[k.crdName()] {
		reason += "; the last known version of each object stays in effect"
	}
	for _, one := range d.kinds[k.crdName()] {
		d.batcher.forget(one.watchKey())
	}
	if k.Optional && !d.stale[k.crdName()] {
		// No object of the kind is in use, so this is information and not a fault.
		d.batcher.report(crdSubject(k.crdName()), source.Ignored, reason)
		return
	}
	d.batcher.fault(crdSubject(k.crdName()), source.Refused, reason)
}

func crdSubject(definition string) string { return "CustomResourceDefinition/" + definition }

func established(def *apiextensionsv1.CustomResourceDefinition) bool {
	return slices.ContainsFunc(def.Status.Conditions, func(c apiextensionsv1.CustomResourceDefinitionCondition) bool {
		return c.Type == apiextensionsv1.Established && c.Status == apiextensionsv1.ConditionTrue
	})
}

// bestVersion returns the version at which to watch a kind, or nil and the reason why there is none.
func bestVersion(def *apiextensionsv1.CustomResourceDefinition, k kind) (version *apiextensionsv1.CustomResourceDefinitionVersion, reason string) {
	served := map[string]*apiextensionsv1.CustomResourceDefinitionVersion{}
	for _, v := range def.Spec.Versions {
		if v.Served {
			served[v.Name] = &v
		}
	}
	for _, name := range k.Versions {
		if v := served[name]; v != nil {
			return v, ""
		}
	}
	return nil, fmt.Sprintf("serves versions %s, but Aether needs %s; install the CRDs that match this Aether release",
		strings.Join(slices.Sorted(maps.Keys(served)), ", "), strings.Join(k.Versions, " or "))
}

// unsupportedRelease returns a warning if the CRD names a Gateway API release that Aether does not
// support, or "" otherwise.
func unsupportedRelease(def *apiextensionsv1.CustomResourceDefinition) string {
	is := def.Annotations[consts.BundleVersionAnnotation]
	if is == "" || gatewayapi.Supported(is) {
		return ""
	}
	return fmt.Sprintf("is from Gateway API %s, but Aether supports %s; fields that Aether does not know have no effect", is, gatewayapi.SupportedRange())
}

// watchCRDs watches CRDs until ctx is done.
func (s *Source) watchCRDs(ctx context.Context, d *crdWatcher) error {
	if err := s.awaitPolicyCRDs(ctx); err != nil {
		return fmt.Errorf("watch CRDs: %w", err)
	}
	client, err := s.client(apiextensionsv1.SchemeGroupVersion, false)
	if err != nil {
		return fmt.Errorf("watch CRDs: %w", err)
	}
	all := kind{
		Name: "CustomResourceDefinition", Cluster: true, Resource: apiextensionsv1.SchemeGroupVersion.WithResource(crdResource),
		Selector: fields.Everything(), New: func() object.Object { return &apiextensionsv1.CustomResourceDefinition{} },
	}
	return s.reflect(ctx, s.collection(client, all, d.Transformer()), all.New(), d)
}
