// Package workload explains the membership of pods in the mesh: their identity, mTLS mode, policies and port protocols.
// It reads the Kubernetes API with the user's permissions.
// If a permission is missing, it reports the affected facts as unknown.
package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/mesh"
)

// Pod is a pod's membership in the mesh.
type Pod struct {
	Namespace      string `json:"namespace"`
	Name           string `json:"name"`
	Node           string `json:"node,omitempty"`
	ServiceAccount string `json:"serviceAccount"`
	Meshed         bool   `json:"meshed"`
	Identity       string `json:"identity,omitempty"` // set if the pod is meshed and the trust domain is known
	MTLS           string `json:"mtls"`               // strict, permissive, none or unknown
	// Policies names the AccessPolicies that select the pod. They protect it only if it is meshed.
	Policies              []string           `json:"policies,omitempty"`
	AuditedPolicies       []string           `json:"auditedPolicies,omitempty"` // those of Policies that are in audit mode
	EgressPolicies        []string           `json:"egressPolicies,omitempty"`
	AuditedEgressPolicies []string           `json:"auditedEgressPolicies,omitempty"`
	DefaultAccess         mesh.DefaultAccess `json:"defaultAccess,omitempty"` // audit or deny, if that default applies to the meshed pod
	Reason                string             `json:"reason,omitempty"`        // why the pod is not meshed, or a problem of a meshed pod
	Message               string             `json:"message,omitempty"`
	Ports                 []Port             `json:"ports,omitempty"` // set if the pod is meshed and is not leaving
}

// meshView holds the facts that explain a pod's membership. The user may lack permission to read them.
type meshView struct {
	policy           mesh.Policy
	settings         *remote.Settings             // nil if unknown
	readyAgents      map[string]bool              // by node; nil if unknown
	labels           map[string]map[string]string // by namespace; a namespace is absent if unknown
	removing         bool
	policies, egress podPolicies                  // the AccessPolicies and the EgressPolicies
	services         map[string][]*corev1.Service // those with a selector, by namespace, sorted by name
	live             *instance.MeshConfig         // nil if unknown
}

// List describes the pods of a namespace, or of all namespaces if it is "". The instance must be on a cluster. The
// warnings name the facts that could not be read.
func List(ctx context.Context, i *instance.Instance, namespace string) (pods []Pod, warnings []string, err error) {
	cluster := i.Cluster
	v, warnings, err := readMeshView(ctx, cluster, namespace)
	if err != nil {
		return nil, nil, err
	}
	unknown, err := v.readPolicies(ctx, cluster, namespace)
	if err != nil {
		return nil, nil, err
	}
	unlisted, err := v.readServices(ctx, cluster, namespace)
	if err != nil {
		return nil, nil, err
	}
	warnings = slices.Concat(warnings, unknown, unlisted, v.readController(ctx, i))
	pods = []Pod{}
	if err := cluster.VisitPods(ctx, namespace, func(p *corev1.Pod) { pods = append(pods, v.describe(p)) }); err != nil {
		return nil, nil, err
	}
	return pods, warnings, nil
}

func readMeshView(ctx context.Context, cluster *remote.Installation, namespace string) (v meshView, warnings []string, err error) {
	v.policy = mesh.Policy{ReleaseNamespace: cluster.Namespace()}
	v.labels, err = cluster.NamespaceLabels(ctx, namespace)
	switch {
	case apierrors.IsNotFound(err):
		return v, nil, fmt.Errorf("namespace %s does not exist", namespace)
	case apierrors.IsForbidden(err):
		warnings = append(warnings, "mTLS modes and namespace labels are unknown: "+err.Error())
	case err != nil:
		return v, nil, err
	}
	agents, err := cluster.Agents(ctx)
	if apierrors.IsForbidden(err) {
		return v, append(warnings, "the trust domain, the installation's settings and the agents' state are unknown: "+err.Error()), nil
	}
	if err != nil {
		return v, nil, err
	}
	settings, err := cluster.Settings(ctx)
	switch {
	case errors.Is(err, remote.ErrNoController):
		warnings = append(warnings, "the trust domain and the installation's settings are unknown: "+err.Error())
	case err != nil:
		return v, nil, err
	default:
		v.settings, v.policy.ExcludedRuntimeClasses = &settings, settings.ExcludedRuntimeClasses
	}
	v.readyAgents = map[string]bool{}
	for _, a := range agents {
		v.readyAgents[a.Node] = v.readyAgents[a.Node] || a.Ready
	}
	if v.removing, err = cluster.RemovingMesh(ctx); apierrors.IsForbidden(err) {
		return v, append(warnings, "an unfinished removal of the mesh would go unreported: "+err.Error()), nil
	}
	return v, warnings, err
}

func (v meshView) describe(p *corev1.Pod) Pod {
	w := Pod{
		Namespace: p.Namespace, Name: p.Name, Node: p.Spec.NodeName, ServiceAccount: cmp.Or(p.Spec.ServiceAccountName, "default"),
		Meshed: mesh.IsEnrolled(p) && !mesh.IsUnconfirmed(p), MTLS: "none",
	}
	if !mesh.IsFinished(p) {
		w.Policies, w.AuditedPolicies = policyNames(v.policies.selecting(p))
		w.EgressPolicies, w.AuditedEgressPolicies = policyNames(v.egress.selecting(p))
	}
	if !mesh.IsEnrolled(p) {
		w.Reason, w.Message = v.whyNotMeshed(p)
		return w
	}
	if w.Meshed && v.settings != nil {
		w.Identity = mesh.Identity(v.settings.TrustDomain, p)
	}
	why, _ := v.exclusion(p)
	access, defaultKnown := v.access(p)
	if why == "" {
		w.Ports = v.ports(p)
		if access.ByDefault != mesh.DefaultAllow {
			w.DefaultAccess = access.ByDefault
		}
	}
	switch labels, known := v.labels[p.Namespace]; {
	case mesh.IsUnconfirmed(p):
		w.MTLS = "unknown"
	case mesh.IsStrictPending(p):
		w.MTLS = mesh.MTLSPermissive
	case access.Rules != nil && why == "":
		w.MTLS = mesh.MTLSStrict
	case !known:
		w.MTLS = "unknown"
	case mesh.IsStrict(labels) && why == "": // a pod that leaves accepts plaintext first
		w.MTLS = mesh.MTLSStrict
	case !defaultKnown && access.ByDefault != "" && why == "":
		w.MTLS = "unknown"
	default:
		w.MTLS = mesh.MTLSPermissive
	}
	switch {
	case why == reasonMeshDisabled:
		w.Reason, w.Message = "NotRemoved", `the mesh was disabled without removing it from the pod; run "aetherctl mesh remove"`
	case mesh.IsUnconfirmed(p):
		w.Reason, w.Message = reasonNoAgent, mesh.ConditionOf(p).Message
	case v.lacksAgent(p):
		w.Reason, w.Message = reasonNoAgent, "the pod's mesh connections may fail, because "+v.noAgent(p)
	case why != "":
		w.Reason, w.Message = "Leaving", "the pod no longer belongs in the mesh ("+why+") and is about to leave it"
	case mesh.IsStrictPending(p):
		w.Reason, w.Message = mesh.ReasonStrictPending, "the pod accepts plaintext from any client while its callers switch to mutual TLS"
	}
	return w
}

const (
	reasonMeshDisabled = "MeshDisabled"
	reasonNoAgent      = "NoReadyAgent"
)

// exclusion returns why a pod does not belong in the mesh, as far as that is known.
func (v meshView) exclusion(p *corev1.Pod) (reason, message string) {
	labels, known := v.labels[p.Namespace]
	if !known {
		labels = map[string]string{mesh.ManagedLabel: "true"} // so that the pod's own exclusions show
	}
	why := v.policy.ExcludePod(p, labels)
	switch s := v.settings; {
	case s != nil && !s.MeshEnabled:
		return reasonMeshDisabled, "the mesh is not enabled; set the Helm value mesh.enabled=true"
	case why == mesh.SystemNamespace:
	case v.removing:
		return "MeshRemoval", `a removal of the mesh has started; if it was interrupted, finish it with "aetherctl mesh remove"`
	case s != nil && len(s.Watched) > 0 && !slices.Contains(s.Watched, p.Namespace):
		return "NamespaceNotWatched", "Aether does not watch namespace " + p.Namespace + "; add it to the Helm value watchNamespaces"
	}
	return string(why), map[mesh.Exclusion]string{
		mesh.NamespaceNotManaged: "the namespace is not in the mesh; run: kubectl label --overwrite namespace " + p.Namespace + " " + mesh.ManagedLabel + "=true",
		mesh.SystemNamespace:     "the mesh depends on the pods of this namespace, so they never join it; run applications in another namespace",
		mesh.OptedOut:            "the pod has the label " + mesh.ManagedLabel + "=false; remove the label to add it",
		mesh.HostNetwork:         "the pod uses the node's network; remove hostNetwork to add it",
		mesh.GatewayProxy:        "the pod is a gateway proxy, which uses mutual TLS to meshed pods by itself",
		mesh.RuntimeClass:        "the pod's RuntimeClass is in the Helm value mesh.excludedRuntimeClasses; use another RuntimeClass to add it",
		mesh.Finished:            "the pod has finished",
	}[why]
}

func (v meshView) whyNotMeshed(p *corev1.Pod) (reason, message string) {
	if reason, message = v.exclusion(p); reason != "" {
		return reason, message
	}
	c := mesh.ConditionOf(p)
	_, labelsKnown := v.labels[p.Namespace]
	switch {
	case c == nil && !labelsKnown:
		return "Unknown", "the namespace's labels cannot be read; check that it has " + mesh.ManagedLabel + "=true"
	case p.Spec.NodeName == "":
		return "NotScheduled", "the pod has no node yet; see kubectl describe pod"
	case c != nil && mesh.IsAgentless(c.Reason):
		return reasonNoAgent, c.Message
	case v.lacksAgent(p):
		return reasonNoAgent, v.noAgent(p)
	case c != nil:
		return cmp.Or(c.Reason, "Unknown"), cmp.Or(c.Message, "the agent gave no details; see its log")
	case p.DeletionTimestamp != nil:
		return "Terminating", "the pod is being deleted"
	case v.settings == nil:
		return "Unknown", "the pod belongs in the mesh; check that Aether runs with mesh.enabled=true, watches the namespace and has a ready agent on the node"
	}
	return "Pending", "the agent has not enrolled the pod yet; if this lasts, see kubectl describe pod and the agent's log"
}

func (v meshView) lacksAgent(p *corev1.Pod) bool {
	return v.readyAgents != nil && !v.readyAgents[p.Spec.NodeName]
}

func (v meshView) noAgent(p *corev1.Pod) string {
	return fmt.Sprintf("node %[1]s has no ready agent; see kubectl get pods --namespace %[2]s --field-selector spec.nodeName=%[1]s", p.Spec.NodeName, v.policy.ReleaseNamespace)
}
