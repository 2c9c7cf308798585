package kube

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/internal/source"
)

const crdResource = "customresourcedefinitions"

// crdWatcher starts and stops the watch on each custom kind as its CRD is installed, changed or
// deleted. It implements cache.ReflectorStore.
type crdWatcher struct {
	kinds   map[string][]kind // by CRD name; one entry per watched namespace, or one for all
	batcher *batcher
	start   func(kind)           // starts a watch
	stop    func(kind)           // stops a watch but keeps its objects
	served  map[string]types.UID // CRDs whose kind is being watched
	stale   map[string]bool      // CRDs that became unavailable; their objects stay in effect
	listed  bool                 // the first list of CRDs has arrived
}

var _ cache.ReflectorStore = (*crdWatcher)(nil)

func (d *crdWatcher) Add(o any) error { return d.Update(o) }

func (d *crdWatcher) Update(o any) error {
	def, ok := o.(*apiextensionsv1.CustomResourceDefinition)
	if !ok {
		return fmt.Errorf("expected a CustomResourceDefinition, got %T", o)
	}
	if len(d.kinds[def.Name]) == 0 {
		return nil
	}
	k := d.kinds[def.Name][0]
	if uid, watched := d.served[def.Name]; watched && uid != def.UID {
		d.markUnavailable(k, "was deleted and recreated") // the watch missed the deletion
	}
	_, watched := d.served[def.Name]
	switch reason := unusableReason(def, k); {
	case reason == "" && !watched:
		d.served[def.Name] = def.UID
		delete(d.stale, def.Name)
		d.batcher.fault(crdSubject(def.Name), source.Warning, versionMismatch(def))
		for _, one := range d.kinds[def.Name] {
			d.batcher.expect(one.watchKey())
			d.start(one)
		}
	case reason == "":
		d.batcher.fault(crdSubject(def.Name), source.Warning, versionMismatch(def))
	default:
		d.markUnavailable(k, reason)
	}
	return nil
}

func (d *crdWatcher) Delete(o any) error {
	def, ok := o.(*apiextensionsv1.CustomResourceDefinition)
	if !ok {
		return fmt.Errorf("expected a CustomResourceDefinition, got %T", o)
	}
	if list := d.kinds[def.Name]; len(list) > 0 {
		d.markUnavailable(list[0], "is not installed any more")
	}
	return nil
}

// Replace handles a full list of CRDs. The first list determines which kinds must sync.
func (d *crdWatcher) Replace(list []any, _ string) error {
	missing := maps.Clone(d.kinds)
	for _, o := range list {
		if err := d.Update(o); err != nil {
			return err
		}
		if def, ok := o.(*apiextensionsv1.CustomResourceDefinition); ok {
			delete(missing, def.Name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(missing)) {
		d.markUnavailable(missing[name][0], "is not installed")
	}
	if !d.listed {
		d.listed = true
		d.batcher.complete()
	}
	return nil
}

func (d *crdWatcher) Resync() error { return nil }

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

// unusableReason returns why the kind cannot be watched with this CRD, or "" if it can.
func unusableReason(def *apiextensionsv1.CustomResourceDefinition, k kind) string {
	if def.DeletionTimestamp != nil {
		return "is being deleted"
	}
	established := slices.ContainsFunc(def.Status.Conditions, func(c apiextensionsv1.CustomResourceDefinitionCondition) bool {
		return c.Type == apiextensionsv1.Established && c.Status == apiextensionsv1.ConditionTrue
	})
	if !established {
		return "is not established yet"
	}
	var served []string
	for _, v := range def.Spec.Versions {
		if v.Served {
			served = append(served, v.Name)
		}
	}
	if !slices.Contains(served, k.Resource.Version) {
		return fmt.Sprintf("serves versions %s, but Aether needs %s; install the CRDs that match this Aether release", strings.Join(served, ", "), k.Resource.Version)
	}
	return ""
}

// versionMismatch returns a warning if the CRD comes from a different Gateway API release than Aether
// implements, or "" otherwise.
func versionMismatch(def *apiextensionsv1.CustomResourceDefinition) string {
	is := def.Annotations[consts.BundleVersionAnnotation]
	if is == "" || is == consts.BundleVersion {
		return ""
	}
	return fmt.Sprintf("is from Gateway API %s, but Aether implements %s; only fields present in both releases are available", is, consts.BundleVersion)
}

// watchCRDs watches CRDs until ctx is done.
func (s *Source) watchCRDs(ctx context.Context, d *crdWatcher) error {
	client, err := s.client(apiextensionsv1.SchemeGroupVersion, false)
	if err != nil {
		return fmt.Errorf("watch CRDs: %w", err)
	}
	all := kind{Name: "CustomResourceDefinition", Cluster: true, Resource: apiextensionsv1.SchemeGroupVersion.WithResource(crdResource)}
	lw := s.listWatch(client, all, func(err error) { s.recordResult(all, err) })
	return s.reflect(ctx, lw, &apiextensionsv1.CustomResourceDefinition{}, d)
}
