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

const definitionResource = "customresourcedefinitions"

// crdWatcher starts and stops the watch on each custom kind as its CRD is installed, changed or
// deleted. It implements cache.ReflectorStore.
type definitions struct {
	kinds  map[string][]kind // by CRD name; one entry per watched namespace, or one for all
	intake *intake
	start  func(kind)           // starts a watch
	stop   func(kind)           // stops a watch but keeps its objects
	served map[string]types.UID // CRDs whose kind is being watched
	stale  map[string]bool      // CRDs that became unavailable; their objects stay in effect
	listed bool                 // the first list of CRDs has arrived
}

var _ cache.ReflectorStore = (*definitions)(nil)

func (d *definitions) Add(o any) error { return d.Update(o) }

func (d *definitions) Update(o any) error {
	def, ok := o.(*apiextensionsv1.CustomResourceDefinition)
	if !ok {
		return fmt.Errorf("expected a CustomResourceDefinition, got %T", o)
	}
	if len(d.kinds[def.Name]) == 0 {
		return nil
	}
	k := d.kinds[def.Name][0]
	if uid, followed := d.served[def.Name]; followed && uid != def.UID {
		d.gone(k, "was deleted and recreated") // the watch missed the deletion
	}
	_, followed := d.served[def.Name]
	switch why := unusable(def, k); {
	case why == "" && !followed:
		d.served[def.Name] = def.UID
		delete(d.stale, def.Name)
		d.intake.fault(about(def.Name), source.Warning, mismatch(def))
		for _, one := range d.kinds[def.Name] {
			d.intake.expect(one.feed())
			d.start(one)
		}
	case why == "":
		d.intake.fault(about(def.Name), source.Warning, mismatch(def))
	default:
		d.gone(k, why)
	}
	return nil
}

func (d *definitions) Delete(o any) error {
	def, ok := o.(*apiextensionsv1.CustomResourceDefinition)
	if !ok {
		return fmt.Errorf("expected a CustomResourceDefinition, got %T", o)
	}
	if list := d.kinds[def.Name]; len(list) > 0 {
		d.gone(list[0], "is not installed any more")
	}
	return nil
}

// Replace handles a full list of CRDs. The first list determines which kinds must sync.
func (d *definitions) Replace(list []any, _ string) error {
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
		d.gone(missing[name][0], "is not installed")
	}
	if !d.listed {
		d.listed = true
		d.intake.complete()
	}
	return nil
}

func (d *definitions) Resync() error { return nil }

// markUnavailable stops watching a kind and reports the reason. The last known objects stay in effect,
// because deleting a CRD must not interrupt traffic.
func (d *definitions) gone(k kind, why string) {
	if _, followed := d.served[k.definition()]; followed {
		delete(d.served, k.definition())
		d.stale[k.definition()] = true
		for _, one := range d.kinds[k.definition()] {
			d.stop(one)
		}
	}
	if d.stale[k.definition()] {
		why += "; the last known version of each object stays in effect"
	}
	for _, one := range d.kinds[k.definition()] {
		d.intake.forget(one.feed())
	}
	if k.Optional && !d.stale[k.definition()] {
		// No object of the kind is in use, so this is information and not a fault.
		d.intake.report(about(k.definition()), source.Ignored, why)
		return
	}
	d.intake.fault(about(k.definition()), source.Refused, why)
}

func about(definition string) string { return "CustomResourceDefinition/" + definition }

// unusableReason returns why the kind cannot be watched with this CRD, or "" if it can.
func unusable(def *apiextensionsv1.CustomResourceDefinition, k kind) string {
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
func mismatch(def *apiextensionsv1.CustomResourceDefinition) string {
	is := def.Annotations[consts.BundleVersionAnnotation]
	if is == "" || is == consts.BundleVersion {
		return ""
	}
	return fmt.Sprintf("is from Gateway API %s, but Aether implements %s; only fields present in both releases are available", is, consts.BundleVersion)
}

// watchCRDs watches CRDs until ctx is done.
func (s *Source) watchDefinitions(ctx context.Context, d *definitions) error {
	client, err := s.client(apiextensionsv1.SchemeGroupVersion, false)
	if err != nil {
		return fmt.Errorf("watch CRDs: %w", err)
	}
	all := kind{Name: "CustomResourceDefinition", Cluster: true, Resource: apiextensionsv1.SchemeGroupVersion.WithResource(definitionResource)}
	lw := s.listWatch(client, all, func(err error) { s.hear(all, err) })
	return s.reflect(ctx, lw, &apiextensionsv1.CustomResourceDefinition{}, d)
}
