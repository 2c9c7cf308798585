// Package suggest derives least-privilege policies from the traffic that the agents have seen in a namespace. It
// implements "aetherctl policy suggest": a [Watch] does all I/O and fills a [Survey], which computes the [Result].
package suggest

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
)

// Survey collects what is known about a namespace during a period. It is not safe for concurrent use.
type Survey struct {
	namespace string
	cluster   *Cluster

	// Enforced holds the names of enforced policies. Applying a policy of the same name would put one in audit mode.
	Enforced map[string]bool

	pods     map[types.UID]*corev1.Pod // includes deleted ones
	active   map[types.UID]bool        // the pods that were scheduled and unfinished at some time
	owners   map[types.UID]Owner
	reports  map[string][]observe.Report // by agent; one for each time that its watch has started
	failures map[string]error            // by agent, of its last reading
	gaps     map[string]bool

	configMaps map[string][]string // the hosts in each
	lookups    map[string][]netip.Addr
}

// New returns an empty Survey.
func New(namespace string, cluster *Cluster) *Survey {
	return &Survey{
		namespace: namespace, cluster: cluster, Enforced: map[string]bool{},
		pods: map[types.UID]*corev1.Pod{}, active: map[types.UID]bool{}, owners: map[types.UID]Owner{},
		reports: map[string][]observe.Report{}, failures: map[string]error{}, gaps: map[string]bool{},
		configMaps: map[string][]string{}, lookups: map[string][]netip.Addr{},
	}
}

// AddPod records the current state of a pod. It reports whether the pod is new and its controller is unknown.
func (s *Survey) AddPod(pod *corev1.Pod) (needsOwner bool) {
	if ref := metav1.GetControllerOf(pod); ref != nil && s.pods[pod.UID] == nil {
		_, known := s.owners[ref.UID]
		needsOwner = !known
	}
	s.cluster.AddPod(pod)
	s.pods[pod.UID] = &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: pod.Name, Labels: pod.Labels, OwnerReferences: pod.OwnerReferences}, Spec: pod.Spec}
	if pod.Status.PodIP != "" && !mesh.IsFinished(pod) {
		s.active[pod.UID] = true
	}
	return needsOwner
}

// AddOwner records a controller of pods.
func (s *Survey) AddOwner(o Owner) { s.owners[o.UID] = o }

// AddGap records why traffic may be missing.
func (s *Survey) AddGap(text string) { s.gaps[text] = true }

// AddReading records the result of reading an agent.
func (s *Survey) AddReading(agent string, r observe.Report, err error) {
	if err == nil && s.failures[agent] != nil && len(s.reports[agent]) == 0 {
		s.AddGap(fmt.Sprintf("agent %s could not be read before %s", agent, stamp(r.Since)))
	}
	if s.failures[agent] = err; err != nil {
		return
	}
	s.reports[agent] = append(slices.DeleteFunc(s.reports[agent], func(old observe.Report) bool { return old.Since.Equal(r.Since) }), r)
}

// HasReport reports whether any agent has answered.
func (s *Survey) HasReport() bool { return len(s.reports) > 0 }

// possiblePods returns the addresses of callers and destinations that may be pods and were not looked up, sorted.
func (s *Survey) possiblePods() []netip.Addr {
	addresses := map[netip.Addr]bool{}
	for _, p := range s.observed() {
		for _, caller := range p.Plaintext {
			addresses[caller.Source] = true
		}
		for _, o := range p.Outside {
			if len(o.Names) == 0 {
				addresses[o.Address.Addr()] = true
			}
		}
	}
	for ip := range s.cluster.pods {
		delete(addresses, ip)
	}
	return slices.SortedFunc(maps.Keys(addresses), netip.Addr.Compare)
}

// observed may return a pod several times.
func (s *Survey) observed() (pods []observe.Pod) {
	for _, agent := range slices.Sorted(maps.Keys(s.reports)) {
		for _, r := range s.reports[agent] {
			pods = append(pods, r.Pods...)
		}
	}
	return pods
}

// incomplete lists the reasons why traffic may be missing.
func (s *Survey) incomplete() []string {
	gaps := maps.Clone(s.gaps)
	for agent, err := range s.failures {
		reports := s.reports[agent]
		switch {
		case err != nil && len(reports) == 0:
			gaps[fmt.Sprintf("agent %s could not be read: %v", agent, err)] = true
		case err != nil:
			gaps[fmt.Sprintf("agent %s could not be read until the end: %v", agent, err)] = true
		}
		for i, r := range reports {
			if i > 0 {
				gaps[fmt.Sprintf("agent %s missed the time before %s, because it restarted or was unreachable", agent, stamp(r.Since))] = true
			}
			for _, problem := range r.Problems {
				gaps[fmt.Sprintf("agent %s: %s", agent, problem)] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(gaps))
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// workload is the pods that one pair of policies selects. Owners with the same selector share it.
type workload struct {
	owners []owner
	pods   []observe.Pod
}

func (w *workload) String() string {
	names := make([]string, len(w.owners))
	for i, o := range w.owners {
		names[i] = o.String()
	}
	return strings.Join(names, ", ")
}

// traffic returns the sum of the pods' traffic.
func (w *workload) traffic() (sum observe.Pod) {
	for _, p := range w.pods {
		sum.Calls = append(sum.Calls, p.Calls...)
		sum.Plaintext = append(sum.Plaintext, p.Plaintext...)
		sum.Outside = append(sum.Outside, p.Outside...)
	}
	return sum
}

// workloads groups the observed pods, and reports the pods that get no policy.
func (s *Survey) workloads(r *Result) []*workload {
	bySelector, seen := map[string]*workload{}, map[types.UID]bool{}
	for _, p := range s.observed() {
		pod := s.pods[types.UID(p.UID)]
		if seen[types.UID(p.UID)] = true; pod == nil {
			r.incomplete.add("the traffic of pod %s is left out, because the pod was deleted before its labels were read", p.Name)
			continue
		}
		o := s.ownerOf(pod)
		if o.selectsAll() {
			r.skipped.add("%s: its pods have no lasting label to select; add one", o)
			r.addPlaintext(s.cluster, o.String(), p.Plaintext, nil)
			continue
		}
		key := fmt.Sprint(o.selector)
		w := cmp.Or(bySelector[key], &workload{})
		if !slices.ContainsFunc(w.owners, func(known owner) bool { return known.String() == o.String() }) {
			w.owners = append(w.owners, o)
			slices.SortFunc(w.owners, compareOwners)
		}
		w.pods, bySelector[key] = append(w.pods, p), w
	}
	covered := map[string]bool{}
	for uid, pod := range s.pods {
		if o := s.ownerOf(pod); seen[uid] || s.active[uid] {
			if covered[o.String()] = true; !seen[uid] {
				r.unobserved.add("pod %s of %s", pod.Name, o)
			}
		}
	}
	for _, o := range s.owners {
		if name := o.Kind + " " + o.Name; metav1.GetControllerOf(&o) == nil && o.Kind != "Job" && !covered[name] {
			r.skipped.add("%s: no pod ran in the period", name)
		}
	}
	return slices.SortedFunc(maps.Values(bySelector), func(a, b *workload) int { return compareOwners(a.owners[0], b.owners[0]) })
}

func compareOwners(a, b owner) int {
	return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.kind, b.kind), cmp.Compare(fmt.Sprint(a.selector), fmt.Sprint(b.selector)))
}
