package suggest

import (
	"context"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/routing/report"
)

// Cluster holds the facts beyond the traffic that a rule depends on. It is not safe for concurrent use.
type Cluster struct {
	settings      remote.Settings
	pods          map[netip.Addr]string      // namespace/name; empty if a lookup has found no pod
	accounts      map[caller]map[string]bool // the workloads that run as a ServiceAccount
	externalNames map[string]string          // the targets of ExternalName Services, by name.namespace
	services      map[netip.Addr]string      // namespace/name, by cluster IP
}

// NewCluster returns a Cluster without pods and Services.
func NewCluster(settings remote.Settings) *Cluster {
	return &Cluster{
		settings: settings, pods: map[netip.Addr]string{}, accounts: map[caller]map[string]bool{},
		externalNames: map[string]string{}, services: map[netip.Addr]string{},
	}
}

// Read adds the pods and Services of all namespaces, or else those of one. They only refine the rules, whose notes
// report what is unknown, so failures are ignored.
func (c *Cluster) Read(ctx context.Context, from *remote.Installation, namespace string) {
	err := from.VisitPods(ctx, metav1.NamespaceAll, c.AddPod)
	if err != nil {
		_ = from.VisitPods(ctx, namespace, c.AddPod)
	}
	services, err := from.Services(ctx, metav1.NamespaceAll)
	if err != nil {
		services, _ = from.Services(ctx, namespace)
	}
	for i := range services {
		c.AddService(&services[i])
	}
}

// AddPod records the addresses and the ServiceAccount of a pod.
func (c *Cluster) AddPod(pod *corev1.Pod) {
	if pod.Spec.HostNetwork {
		return
	}
	for _, address := range append([]corev1.PodIP{{IP: pod.Status.PodIP}}, pod.Status.PodIPs...) {
		ip, err := netip.ParseAddr(address.IP)
		if err == nil && (c.pods[ip] == "" || !mesh.IsFinished(pod)) { // a finished pod's address may have been reused
			c.pods[ip] = pod.Namespace + "/" + pod.Name
		}
	}
	account := caller{pod.Namespace, pod.Spec.ServiceAccountName}
	if c.accounts[account] == nil {
		c.accounts[account] = map[string]bool{}
	}
	c.accounts[account][workloadName(pod)] = true
}

// AddService records the cluster IPs of a Service, or its external name.
func (c *Cluster) AddService(s *corev1.Service) {
	for _, address := range s.Spec.ClusterIPs {
		if ip, err := netip.ParseAddr(address); err == nil {
			c.services[ip] = s.Namespace + "/" + s.Name
		}
	}
	target := strings.TrimSuffix(s.Spec.ExternalName, ".")
	if s.Spec.Type == corev1.ServiceTypeExternalName && isHostname(target) {
		c.externalNames[s.Name+"."+s.Namespace] = target
	}
}

// PodAt returns the namespace/name of the pod with an address, or "".
func (c *Cluster) PodAt(ip netip.Addr) string { return c.pods[ip] }

// Describe returns an address, with the name of its pod if that is known.
func (c *Cluster) Describe(ip netip.Addr) string {
	if pod := c.pods[ip]; pod != "" {
		return "pod " + pod + " (" + ip.String() + ")"
	}
	return ip.String()
}

// IsWatchedPod reports whether allowClusterPods covers an address.
func (c *Cluster) IsWatchedPod(ip netip.Addr) bool {
	namespace, _, found := strings.Cut(c.pods[ip], "/")
	return found && (len(c.settings.Watched) == 0 || slices.Contains(c.settings.Watched, namespace))
}

// targetOf returns the outside name behind the DNS name of an ExternalName Service, and any other name unchanged.
func (c *Cluster) targetOf(name string) string {
	for range 4 { // Services can form a cycle
		service, _, found := strings.Cut(name, ".svc.")
		if !found || c.externalNames[service] == "" {
			break
		}
		name = c.externalNames[service]
	}
	return name
}

// scheduledJob matches the name that a CronJob gives to a Job.
var scheduledJob = regexp.MustCompile(`^(.+)-\d{8}$`)

// workloadName infers the workload from the pod alone, because the controllers in other namespaces are not read.
func workloadName(pod *corev1.Pod) string {
	ref := metav1.GetControllerOf(pod)
	if ref == nil {
		return "Pod " + pod.Name
	}
	if name, found := strings.CutSuffix(ref.Name, "-"+pod.Labels["pod-template-hash"]); found && ref.Kind == "ReplicaSet" {
		return "Deployment " + name
	}
	if m := scheduledJob.FindStringSubmatch(ref.Name); m != nil && ref.Kind == "Job" {
		return "CronJob " + m[1]
	}
	return ref.Kind + " " + ref.Name
}

// noteSharing reports a ServiceAccount that may stand for more than the workload that called.
func (c *Cluster) noteSharing(account caller, n notes) {
	const fix = "Give the caller its own ServiceAccount."
	switch users := slices.Sorted(maps.Keys(c.accounts[account])); {
	case len(users) > 1:
		n.add("ServiceAccount %s is shared, so its rules allow all of these workloads: %s. %s", account, report.Abbreviate(users), fix)
	case account.account == "default":
		n.add("ServiceAccount %s is shared by every pod of its namespace that names no other, so its rules allow all of them. %s", account, fix)
	case len(users) == 0:
		n.add("The pods of some callers in namespace %s were not found, so it is unknown whether other workloads share their ServiceAccounts.", account.namespace)
	}
}
