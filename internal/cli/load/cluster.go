package load

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/cause"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/loader"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing"
)

func readCluster(ctx context.Context, i *instance.Instance, o Options) (*Input, error) {
	o.Live, o.ReleaseNamespace, o.Unlisted = true, i.Cluster.Namespace(), map[object.Kind]string{}
	o.Partial = map[object.Kind]bool{}
	in := newInput(o)
	in.cluster = i.Cluster
	in.backends = cause.NewReader(i)
	in.Source = Source{Kind: FromCluster, Context: i.Remote.Context, ReleaseNamespace: o.ReleaseNamespace}
	if err := in.readKinds(ctx); err != nil {
		return nil, err
	}
	if o.WithIngressNginx && !in.Config.IsPartial() {
		in.readIngressNginx(ctx)
	}
	if err := in.readProducts(ctx); err != nil {
		return nil, err
	}
	if in.withoutAether { // there is no controller to ask
		if !o.WithoutPods && in.hasOtherMesh() {
			in.Documents = append(in.Documents, in.pods(ctx)...)
		}
		return in, nil
	}
	in.readSettings(ctx)
	if !o.WithoutPods {
		in.Documents = append(in.Documents, in.pods(ctx)...)
		in.readCallers(ctx)
		in.Config.FetchBackend = backendFetcher(ctx, in.backends)
	}
	if !o.SystemKnown && !in.Config.IsPartial() {
		in.readSystem(ctx, i)
	}
	return in, nil
}

// readKinds adds the objects of the kinds that Aether reads.
func (in *Input) readKinds(ctx context.Context) error {
	reader, err := loader.New(nil)
	if err != nil {
		return err
	}
	listings, err := in.cluster.QueryKinds(ctx, remote.KindQuery{Fallback: in.Config.Namespace})
	if err != nil {
		return err
	}
	if why := listings[object.MeshConfig].NotListed; why != nil {
		in.withoutAether = why.NotInstalled && len(listings[object.Ingress].Items) > 0
	}
	for _, d := range routing.Kinds() {
		l := listings[d.Kind]
		if why := l.NotListed; why != nil && (!why.NotInstalled || !d.Optional && !in.withoutAether) {
			in.Config.Unlisted[d.Kind] = why.Error()
		}
		if l.NotListed != nil && l.NotListed.NotInstalled {
			in.notInstalled = append(in.notInstalled, d.Kind)
		}
		if l.Partial {
			in.Config.Partial[d.Kind] = true
		}
		documents, err := reader.Live(ctx, d.Kind, l.Items)
		if err != nil {
			return err
		}
		in.Documents = append(in.Documents, documents...)
	}
	if in.Config.IsPartial() {
		in.Config.Stored = storedObjects(listings)
		in.readNamespace(ctx)
	}
	return nil
}

// foreignObjects lists the policies and routes of kinds that Aether does not implement. A kind that
// cannot be listed is only reported, because another project's failure must not stop the analysis.
func (in *Input) foreignObjects(ctx context.Context) ([]analyze.Document, error) {
	list := func(c loader.Collection) []json.RawMessage {
		items, err := in.cluster.List(ctx, c.Path)
		if err != nil {
			in.Config.Unlisted[c.Kind] = err.Error() + "; policies and routes that have no effect may go unreported"
		}
		return items
	}
	crds := list(loader.CRDs())
	in.addCallers(loader.CRDs().Kind, crds)
	collections, err := loader.ForeignCollections(crds)
	if err != nil {
		return nil, err
	}
	var items []json.RawMessage
	for _, c := range collections {
		items = append(items, list(c)...)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	return loader.Foreign(items)
}

// pods returns a document for each pod that has a reserved port, if a Namespace among the documents is managed.
// It also sets Config.Pods. A failure is only reported, because the user's RBAC role may predate this check.
func (in *Input) pods(ctx context.Context) (out []analyze.Document) {
	managed := func(d analyze.Document) bool {
		return d.Key.Kind == object.Namespace && d.Object != nil && d.Object.GetLabels()[mesh.ManagedLabel] == "true"
	}
	if (in.Config.Mesh == analyze.MeshDisabled || !slices.ContainsFunc(in.Documents, managed)) && !in.hasOtherMesh() {
		return nil
	}
	visit := func(p *corev1.Pod) {
		in.Config.Pods = append(in.Config.Pods, analyze.Summarize(p))
		if pods := analyze.ReadPods(object.Key{Kind: object.Pod, Namespace: p.Namespace, Name: p.Name}, "spec", p); pods != nil {
			out = append(out, analyze.Document{Pods: pods})
		}
	}
	err := in.cluster.VisitPods(ctx, metav1.NamespaceAll, visit)
	in.Config.PodsListed = err == nil
	if apierrors.IsForbidden(err) {
		err = &remote.PermissionError{Verb: "list", Resource: "pods"}
	}
	if err != nil {
		in.Config.Unlisted[object.Pod] = err.Error() + "; container ports that the mesh reserves may go unreported" + callersUnreported
	}
	if err != nil && in.Config.IsPartial() {
		err = in.cluster.VisitPods(ctx, in.Config.Namespace, visit)
		in.Config.PodsListed = err == nil
		in.Config.Partial[object.Pod] = err == nil
	}
	return out
}

// readSettings reads the installation's mesh state and limits, or adds a warning.
func (in *Input) readSettings(ctx context.Context) {
	s, err := in.cluster.Settings(ctx)
	if apierrors.IsForbidden(err) {
		err = &remote.PermissionError{Verb: "list", Resource: "pods", Namespace: in.cluster.Namespace()}
	}
	if err != nil {
		in.warn("cannot read whether the mesh is enabled, assuming that it is and that the default limits apply", err)
		return
	}
	in.Config.Mesh = analyze.MeshDisabled
	if s.MeshEnabled {
		in.Config.Mesh = analyze.MeshEnabled
	}
	in.settings = s
	in.Config.MeshHTTP = s.MeshHTTP
	in.Config.ExcludedRuntimeClasses = s.ExcludedRuntimeClasses
	in.Config.DefaultAccess = cmp.Or(in.Config.DefaultAccess, s.MeshAccess)
	in.Config.NoPlaintextPorts = s.NoPlaintextPorts
	in.Config.LimitStore = &s.LimitStore
	limits := analyze.DefaultLimits() // they apply to absent flags; the controller does not start with malformed ones
	limits.SharedOnly = s.SharedOnly
	if memory, err := resource.ParseQuantity(s.SharedMemory); err == nil {
		limits.SharedMemory = memory.Value()
	}
	if memory, err := resource.ParseQuantity(s.MeshMemory); err == nil {
		limits.MeshMemory = memory.Value()
	}
	if n, err := strconv.Atoi(s.SharedListeners); err == nil {
		limits.SharedListeners = n
	}
	if n, err := strconv.Atoi(s.SharedCertificates); err == nil {
		limits.SharedCertificates = n
	}
	in.Config.Limits = &limits
}

// readSystem reads the telemetry settings that MeshConfigs inherit, or adds a warning.
func (in *Input) readSystem(ctx context.Context, i *instance.Instance) {
	var live inspect.Config
	if err := i.Controller.Get(ctx, inspect.ConfigPath, &live); err != nil {
		in.warn("cannot read the controller's telemetry settings, assuming the defaults", i.Explain(err))
		return
	}
	in.Config.System, in.Config.SystemKnown = live.System.Model(), true
}

func (in *Input) warn(text string, why error) {
	in.Warnings = append(in.Warnings, text+": "+why.Error())
}
