package reconcile

import (
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spiffe/go-spiffe/v2/spiffeid"
	"google.golang.org/protobuf/proto"

	discoveryv1 "aether.io/aether/api/discovery/v1"
	meshv1 "aether.io/aether/api/mesh/v1"
	envoymesh "aether.io/aether/internal/envoy/mesh"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/mesh/agent/feed"
	"aether.io/aether/internal/mesh/plan"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/process/logkey"
)

// Type URLs of the records that the Reconciler reads itself.
const (
	settingsType  = resource.OwnTypePrefix + "mesh.v1.Settings"
	telemetryType = resource.OwnTypePrefix + "mesh.v1.Telemetry"
	workloadType  = resource.OwnTypePrefix + "mesh.v1.Workload"
	peerType      = resource.OwnTypePrefix + "mesh.v1.Peer"
	trustType     = resource.OwnTypePrefix + "discovery.v1.TrustBundle"
)

// managedRetry is the time between attempts to write the list of managed namespaces.
const managedRetry = 5 * time.Second

// records holds the parts of the scopes that the pods' lifecycle depends on.
type records struct {
	mesh, node, registry feed.Position

	managed      []string  // sorted
	managedDue   time.Time // when to write the list for the plugin; zero if it is up to date
	managedError error
	changing     []string // the namespaces with pods that have yet to join or leave
	builtInRoots svid.Bundle
	roots        svid.Bundle                   // in the plan
	rootsError   error                         // why the plan has no roots
	telemetry    map[string]*resource.Resource // from the controller, by namespace
	overridden   map[string]bool               // namespaces whose planned Telemetry comes from the file
	workloads    map[string]*meshv1.Workload   // by UID
	peers        map[string]string             // UIDs of this node's enrolled pods, by address
}

func newRecords() records {
	return records{telemetry: map[string]*resource.Resource{}, workloads: map[string]*meshv1.Workload{}, peers: map[string]string{}}
}

func (r *records) isManaged(namespace string) bool {
	_, found := slices.BinarySearch(r.managed, namespace)
	return found
}

func (r *Reconciler) consumeRegistry() {
	r.registry = r.c.Registry.Consume(func(d resource.Delta) []resource.Rejection { return r.planAndStore(plan.Registry, d) })
	changed := r.planner.TakeOutsideServicesChange()
	if changed && r.checksEndpoints() {
		r.schedule.requested.Store(true)
	}
}

// consume reads the feeds of the controller.
func (r *Reconciler) consume() {
	r.mesh = r.c.Mesh.Consume(func(d resource.Delta) []resource.Rejection { return r.planAndStore(plan.Mesh, d) })
	r.node = r.c.Node.Consume(func(d resource.Delta) []resource.Rejection { return store(d, nil, r.setWorkload) })
}

func (r *Reconciler) planAndStore(from plan.Source, d resource.Delta) []resource.Rejection {
	set := r.setMeshRecord
	if from == plan.Registry {
		set = r.setPeer
	}
	return store(d, r.planner.Update(from, resource.Update{Changed: d.Changed, Removed: d.Removed}), set)
}

// store calls set for each change that is not already rejected, with nil for a removal. It returns all
// rejections.
func store(d resource.Delta, rejected []resource.Rejection, set func(resource.Name, *resource.Resource) error) []resource.Rejection {
	for _, name := range d.Removed {
		_ = set(name, nil) // a removal cannot fail
	}
	for _, res := range d.Changed {
		if slices.ContainsFunc(rejected, func(bad resource.Rejection) bool { return bad.Name == res.Name }) {
			continue
		}
		if err := set(res.Name, res); err != nil {
			rejected = append(rejected, resource.Rejection{Name: res.Name, Hash: res.Hash, Detail: fmt.Sprintf("%s: %v", res.Name, err)})
		}
	}
	return rejected
}

func (r *Reconciler) setMeshRecord(name resource.Name, res *resource.Resource) error {
	switch {
	case name.TypeURL == telemetryType && res == nil:
		delete(r.telemetry, name.Name)
	case name.TypeURL == telemetryType:
		r.telemetry[name.Name] = res
	case res == nil: // Settings and the trust bundle stay in effect until they are replaced
	case name.TypeURL == settingsType:
		var s meshv1.Settings
		if err := proto.Unmarshal(res.Payload, &s); err != nil {
			return err
		}
		r.managed, r.managedDue = slices.Sorted(slices.Values(s.GetManagedNamespaces())), time.Unix(1, 0)
		r.changing = s.GetChangingNamespaces()
	case name.TypeURL == trustType:
		return r.setRoots(res)
	}
	return nil
}

func (r *Reconciler) setRoots(res *resource.Resource) error {
	var m discoveryv1.TrustBundle
	if err := proto.Unmarshal(res.Payload, &m); err != nil {
		return err
	}
	var roots svid.Bundle
	for i, der := range m.GetRootsDer() {
		root, err := x509.ParseCertificate(der)
		if err != nil {
			return fmt.Errorf("roots_der[%d]: %w", i, err)
		}
		roots = roots.With(root)
	}
	if _, err := envoymesh.Roots(roots.PEM()); err != nil {
		return err
	}
	r.builtInRoots = roots
	return nil
}

// planRoots passes the trust bundle of the SVID source to the planner.
func (r *Reconciler) planRoots() {
	roots, err := r.c.SVIDs.Roots(r.builtInRoots)
	if err == nil && !roots.Equal(r.roots) {
		if err = r.planner.SetRoots(roots.PEM()); err == nil {
			r.roots = roots
		}
	}
	r.rootsError = err
}

func (r *Reconciler) setPeer(name resource.Name, res *resource.Resource) error {
	if name.TypeURL != peerType {
		return nil
	}
	var peer meshv1.Peer
	if res != nil {
		if err := proto.Unmarshal(res.Payload, &peer); err != nil {
			return err
		}
	}
	old := r.peers[name.Name]
	if delete(r.peers, name.Name); peer.GetNode() == r.c.Plan.Node {
		r.peers[name.Name] = peer.GetUid()
	}
	if r.peers[name.Name] != old {
		r.schedule.requested.Store(true)
	}
	return nil
}

func (r *Reconciler) setWorkload(name resource.Name, res *resource.Resource) error {
	if name.TypeURL != workloadType {
		return nil
	}
	if res == nil {
		delete(r.workloads, name.Name)
		r.c.Conditions.Forget(name.Name)
		return nil
	}
	w := &meshv1.Workload{}
	if err := proto.Unmarshal(res.Payload, w); err != nil {
		return err
	}
	if err := checkWorkload(name.Name, w); err != nil {
		return err
	}
	policies, err := mesh.DecodePolicies(w)
	if err != nil {
		return err
	}
	r.workloads[name.Name] = w
	p := r.pod(w.GetUid(), time.Now())
	p.update(w)
	p.setAudit(policies)
	r.setPolicies(p, w, policies)
	r.setEgress(p, w, policies)
	return nil
}

func checkWorkload(uid string, w *meshv1.Workload) error {
	switch {
	case w.GetUid() != uid:
		return fmt.Errorf("uid: %q differs from the resource name", w.GetUid())
	case w.GetNamespace() == "" || w.GetName() == "":
		return errors.New("namespace and name are required")
	case slices.ContainsFunc(w.GetProbePorts(), func(port uint32) bool { return port > 65535 }):
		return fmt.Errorf("probe_ports: %v includes a number above 65535", w.GetProbePorts())
	}
	if _, err := spiffeid.FromString(w.GetIdentity()); err != nil && w.GetExclusion() == "" {
		return fmt.Errorf("identity: %w", err)
	}
	return nil
}

// writeManaged updates the plugin's list of managed namespaces. It returns when to retry.
func (r *Reconciler) writeManaged(now time.Time) time.Time {
	if !r.isOwner() {
		return time.Time{}
	}
	if r.managedDue.IsZero() || now.Before(r.managedDue) {
		return r.managedDue
	}
	err := r.c.Sandboxes.SetManaged(r.managed)
	if r.managedDue = (time.Time{}); err != nil {
		r.managedDue = now.Add(managedRetry)
		if r.managedError == nil {
			r.c.Log.Error("cannot write the list of managed namespaces; retrying", logkey.Error, err)
		}
	}
	r.managedError = err
	return r.managedDue
}

// planTelemetry selects the source of each local namespace's MeshConfig. The mounted file applies until
// the controller has sent a snapshot to this process, and to namespaces that the controller omits.
func (r *Reconciler) planTelemetry(namespaces map[string]bool) {
	var u resource.Update
	overridden := map[string]bool{}
	values := r.c.MeshFile.Values()
	for namespace := range namespaces {
		t, complete := values.Telemetry(namespace)
		if r.telemetry[namespace] != nil && (r.mesh.Live || !complete) {
			continue
		}
		if res, err := resource.New(namespace, t); err == nil { // fails only for a name that is not UTF-8
			overridden[namespace] = true
			u.Changed = append(u.Changed, res)
		}
	}
	for namespace := range r.overridden {
		switch res := r.telemetry[namespace]; {
		case overridden[namespace]:
		case res != nil:
			u.Changed = append(u.Changed, res)
		default:
			u.Removed = append(u.Removed, resource.Name{TypeURL: telemetryType, Name: namespace})
		}
	}
	r.overridden = overridden
	r.planner.Update(plan.Mesh, u) // both sources have been validated
}
