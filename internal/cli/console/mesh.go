package console

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/report"
)

const (
	// shownNamespaces limits the namespaces on the first page of the view. A search finds the others.
	shownNamespaces = 12
	// maxNeighbors limits the other namespaces whose pods a graph reads.
	maxNeighbors = 3
)

// meshPage shows the graph of a namespace or a Service, or else lists them.
type meshPage struct {
	Namespace, Service string // Service is namespace/name
	Error              string

	Detail   *serviceDetail // nil for a namespace
	Measured bool
	Graph    *graph
	Calls    []*call
	Empty    string // why there are no calls
	Pods     string // sums up their membership
	Unmeshed []podGroup

	Search     string
	Namespaces []*place
	Omitted    int // namespaces
	Services   []*place
	Pager      pager
}

// place is a namespace or a Service, with the traffic that it receives.
type place struct {
	Name                 string
	Mode                 badge // set for a namespace
	Services             int
	Rate, Failed, Denied float64 // per second
	Connections          int
}

// podGroup holds the pods that are outside the mesh, or have a problem, for the same reason.
type podGroup struct {
	Reason, Message string
	Pods            []string
}

func (c *Console) meshView(ctx context.Context, p *page) meshPage {
	p.Title = "Mesh"
	v := meshPage{Namespace: p.query.Get("namespace"), Service: p.query.Get("service"), Search: p.query.Get("q")}
	if !c.source.onCluster() {
		p.note(neutral, "Standalone mode has no mesh, so the view shows only the calls of Gateways.")
	}
	c.traffic.want()
	if v.Namespace == "" && v.Service == "" {
		c.status.want() // a change of status reloads the objects
		objects, traffic := c.readObjects(ctx, p, "Services without traffic"), c.readTraffic(ctx, p)
		v.Measured = traffic.isMeasured()
		v.listPlaces(p, objects, traffic)
		return v
	}
	service, isService := key.ParseName(v.Service)
	if v.Namespace = cmp.Or(service.Namespace, v.Namespace); v.Service != "" && !isService || !isNamespace(v.Namespace) {
		v.Error, p.status = fmt.Sprintf("%q is not the name of a namespace, or of a Service as NAMESPACE/NAME.", cmp.Or(v.Service, v.Namespace)), http.StatusBadRequest
		return v
	}
	p.Title = "Mesh: " + cmp.Or(v.Service, v.Namespace)
	traffic := c.readTraffic(ctx, p)
	pods := c.readPods(ctx, p, v.Namespace, service.Name)
	var proxies []fleet.Proxy
	if len(traffic.Denials) > 0 { // a denial names a Gateway by the account of its proxies
		proxies = cmp.Or(c.status.read(ctx).value, &statusIndex{}).Proxies
	}
	set := newCallSet(v.Namespace, pods, proxies)
	calls := set.collect(traffic.Report, v.Service)
	if others := mutualNamespaces(calls, v.Namespace); len(others) > 0 && c.source.onCluster() {
		for _, namespace := range others[:min(len(others), maxNeighbors)] {
			set.addPods(namespace, c.workloads.get(namespace).read(ctx).value.Pods) // without them, accounts have their own nodes
		}
		calls = set.collect(traffic.Report, v.Service)
	}
	v.Measured, v.Graph = traffic.isMeasured(), drawGraph(calls, v.Namespace, v.Service)
	v.Calls, v.Pager = paginate(p, "mesh", calls)
	v.describePods(pods, service.Name)
	if isService && len(validation.IsDNS1123Label(service.Name)) == 0 {
		v.Detail = c.describeService(ctx, p, service, pods)
	}
	return v
}

func isNamespace(name string) bool { return len(validation.IsDNS1123Label(name)) == 0 }

// readPods returns the pods of a namespace. It reports the Services without endpoints, or only the given one.
func (c *Console) readPods(ctx context.Context, p *page, namespace, service string) []Workload {
	if !c.source.onCluster() {
		return nil
	}
	w := read(ctx, p, c.workloads.get(namespace), "their membership and the Services of callers")
	if unready := slices.DeleteFunc(slices.Clone(w.Unready), func(name string) bool { return service != "" && name != service }); len(unready) > 0 {
		p.note(warning, "Services without a ready endpoint: %s. The connections of meshed pods to them are refused, and are not shown.", report.Abbreviate(unready))
	}
	w.noteRoute(p, service)
	w.noteWarnings(p)
	return w.Pods
}

func (w Workloads) noteWarnings(p *page) {
	for _, text := range w.Warnings {
		p.note(warning, "%s", sentence(text))
	}
}

func (w Workloads) noteRoute(p *page, service string) {
	if slices.Contains(w.Routed, service) {
		p.note(neutral, "A route is attached to this Service. The requests that it sends to other Services count for those, and for the route.")
	}
}

// describePods sums up the pods of the namespace, or the meshed ones of a Service, and explains an empty graph.
func (v *meshPage) describePods(pods []Workload, service string) {
	var meshed, strict int
	for _, w := range pods {
		if w.Meshed && (service == "" || slices.Contains(w.Services, service)) {
			if meshed++; w.MTLS == mesh.MTLSStrict {
				strict++
			}
		}
		if w.Reason == "" || w.Reason == string(mesh.Finished) {
			continue
		}
		i := slices.IndexFunc(v.Unmeshed, func(g podGroup) bool { return g.Reason == w.Reason })
		if i < 0 {
			i, v.Unmeshed = len(v.Unmeshed), append(v.Unmeshed, podGroup{Reason: w.Reason, Message: w.Message})
		}
		v.Unmeshed[i].Pods = append(v.Unmeshed[i].Pods, w.Name)
	}
	if len(pods) > 0 {
		v.Pods = fmt.Sprintf("%s in the mesh, %s in strict mode", countOf(meshed, "pod"), count(strict))
	}
	v.Empty = "No call of a Gateway or a meshed pod has been counted in the last 10 s. Callers outside the mesh appear only if they are refused, and " +
		"requests that a proxy answers itself, such as for a missing backend, appear only for their route."
	switch {
	case meshed > 0 || len(pods) == 0:
	case service != "":
		v.Empty += " The Service selects no meshed pod."
	default:
		v.Empty += " No pod of the namespace is in the mesh; the reasons follow."
	}
}

// listPlaces lists the namespaces and Services that match the search. o may be nil.
func (v *meshPage) listPlaces(p *page, o *objectIndex, traffic *trafficHistory) {
	namespaces, services := map[string]*place{}, map[string]*place{}
	in := func(name string) *place {
		namespace, _, _ := strings.Cut(name, "/")
		if namespaces[namespace] == nil {
			namespaces[namespace] = &place{Name: namespace, Mode: o.meshMode(namespace)}
		}
		return namespaces[namespace]
	}
	add := func(service string, change func(*place)) {
		if service != "" && services[service] == nil {
			services[service] = &place{Name: service}
			in(service).Services++
		}
		if service != "" {
			change(services[service])
			change(in(service))
		}
	}
	if o != nil {
		if o.Translation.Config.Live && o.Translation.Config.Mesh == analyze.MeshDisabled {
			p.note(neutral, "The mesh is not enabled, so the view shows only the calls of Gateways. The Helm value mesh.enabled turns it on.")
		}
		for _, k := range o.services {
			add(k.Namespace+"/"+k.Name, func(*place) {})
		}
	}
	for _, r := range traffic.Services {
		add(r.Service, func(at *place) {
			at.Rate, at.Failed = at.Rate+r.RequestsPerSecond, at.Failed+r.RequestsPerSecond*(1-r.SuccessRate)
		})
	}
	for _, r := range traffic.TCP {
		add(r.Service, func(at *place) {
			at.Connections += int(r.Open)
			at.Failed += r.FailedPerSecond
		})
	}
	for _, r := range traffic.Denials {
		if name := cmp.Or(r.Peer, r.Client); name != "" && !r.Audited {
			in(name).Denied += r.PerSecond
		}
	}
	found := searchPlaces(namespaces, v.Search)
	v.Namespaces = found[:min(len(found), shownNamespaces)]
	v.Omitted = len(found) - len(v.Namespaces)
	v.Services, v.Pager = paginate(p, "mesh", searchPlaces(services, v.Search))
}

// searchPlaces sorts the places with traffic first, and otherwise by name, so that rows do not move with each rate.
func searchPlaces(places map[string]*place, search string) []*place {
	words := searchWords(search)
	isIdle := func(at *place) int {
		if at.Rate > 0 || at.Connections > 0 || at.Failed > 0 || at.Denied > 0 {
			return 0
		}
		return 1
	}
	found := slices.DeleteFunc(slices.Collect(maps.Values(places)), func(at *place) bool { return !matches(at.Name, words) })
	slices.SortFunc(found, func(a, b *place) int { return cmp.Or(isIdle(a)-isIdle(b), cmp.Compare(a.Name, b.Name)) })
	return found
}

// meshMode describes the labels of a namespace. o may be nil.
func (o *objectIndex) meshMode(namespace string) badge {
	if o == nil {
		return badge{neutral, "Unknown"}
	}
	switch ns := o.Translation.Objects[object.Key{Kind: object.Namespace, Name: namespace}]; {
	case o.Translation.Config.Mesh == analyze.MeshDisabled:
	case ns == nil || o.Translation.Config.Unlisted[object.Namespace] != "":
		return badge{neutral, "Unknown"}
	case ns.GetLabels()[mesh.ManagedLabel] != "true":
	case mesh.IsStrict(ns.GetLabels()):
		return badge{good, "Strict mTLS"}
	default:
		return badge{good, "Permissive by default"} // AccessPolicies make their pods strict
	}
	return badge{neutral, "Not meshed"}
}
