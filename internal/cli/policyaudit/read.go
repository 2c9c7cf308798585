package policyaudit

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/parallel"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/suggest"
	"aether.io/aether/internal/envoy/hcm"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/run"
)

// StreamWait is the time in which Envoy reports every open request to its agent.
const StreamWait = hcm.OpenCallInterval + 2*hcm.CallLogWait

const maxRecordBytes = 64 << 20

// Query selects the traffic of a Report.
type Query struct {
	Namespace string        // empty means all
	Since     time.Duration // omits the calls and gaps that ended longer ago; 0 omits none
	// Wait is the time between listing the policies and reading the agents. Less than StreamWait can miss open streams.
	Wait time.Duration
}

// Input is the state of a cluster.
type Input struct {
	Query      Query
	Settings   remote.Settings
	Namespaces map[string]map[string]string // their labels, by name
	Access     []*configv1.AccessPolicy
	Egress     []*configv1.EgressPolicy
	Pods       []Pod // those that run
	Agents     []Agent
	Cluster    *suggest.Cluster
}

// Pod is a running pod.
type Pod struct {
	Namespace, Name, UID string
	Labels               map[string]string
	Meshed               bool
}

// Agent is the result of reading an agent.
type Agent struct {
	remote.Pod
	Record      observe.Audit
	Err         error
	NodeCreated time.Time // zero if it is unknown
}

// Read queries the API server and all agents, because a deleted pod may have run on any node.
func Read(ctx context.Context, cluster *remote.Installation, q Query) (Input, error) {
	settings, err := cluster.Settings(ctx)
	if err != nil {
		return Input{}, err
	}
	if !settings.MeshEnabled {
		return Input{}, fmt.Errorf("the mesh is disabled in %s; set the Helm value mesh.enabled", cluster.Location())
	}
	in := Input{Query: q, Settings: settings, Cluster: suggest.NewCluster(settings)}
	if err := in.readObjects(ctx, cluster); err != nil {
		return Input{}, err
	}
	if err := run.Sleep(ctx, q.Wait); err != nil {
		return Input{}, err
	}
	agents, err := cluster.Agents(ctx)
	if err != nil {
		return Input{}, err
	}
	if len(agents) == 0 {
		return Input{}, fmt.Errorf("found no agent pods in %s", cluster.Location())
	}
	in.Agents = parallel.Map(agents, instance.ParallelReads, func(p remote.Pod) Agent { return readAgent(ctx, cluster, p, q.Namespace) })
	in.readNodes(ctx, cluster)
	if slices.ContainsFunc(in.Agents, Agent.hasFindings) {
		in.Cluster.Read(ctx, cluster, q.Namespace)
	}
	return in, ctx.Err()
}

func (a Agent) hasFindings() bool {
	return slices.ContainsFunc(a.Record.Pods, func(p observe.AuditedPod) bool { return len(p.Findings) > 0 })
}

func (in *Input) readObjects(ctx context.Context, cluster *remote.Installation) (err error) {
	namespace := in.Query.Namespace
	in.Namespaces, err = cluster.NamespaceLabels(ctx, namespace)
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("namespace %s does not exist", namespace)
	}
	if err != nil {
		return err
	}
	in.Access, err = cluster.AccessPolicies(ctx, namespace)
	if isFailure(err) {
		return fmt.Errorf("list AccessPolicies: %w", err)
	}
	in.Egress, err = cluster.EgressPolicies(ctx, namespace)
	if isFailure(err) {
		return fmt.Errorf("list EgressPolicies: %w", err)
	}
	return cluster.VisitPods(ctx, namespace, func(p *corev1.Pod) {
		if p.Status.PodIP != "" && !mesh.IsFinished(p) && p.DeletionTimestamp == nil {
			in.Pods = append(in.Pods, Pod{Namespace: p.Namespace, Name: p.Name, UID: string(p.UID), Labels: p.Labels, Meshed: mesh.IsEnrolled(p)})
		}
	})
}

// isFailure is false for a missing CRD, which has no policies.
func isFailure(err error) bool {
	why, unlisted := errors.AsType[*remote.NotListedError](err)
	return err != nil && (!unlisted || !why.NotInstalled)
}

func readAgent(ctx context.Context, cluster *remote.Installation, p remote.Pod, namespace string) Agent {
	if !p.Running {
		return Agent{Pod: p, Err: fmt.Errorf("the pod is %s", p.State)}
	}
	client := cluster.PodClient(p)
	defer client.Close()
	a := Agent{Pod: p}
	a.Err = client.GetAtMost(ctx, observe.AuditQuery(namespace), maxRecordBytes, &a.Record)
	return a
}

// readNodes ignores failures. The first agent of a new node then counts as restarted.
func (in *Input) readNodes(ctx context.Context, cluster *remote.Installation) {
	nodes, _ := remote.Select[metav1.PartialObjectMetadata](ctx, cluster, remote.Collection{Resource: corev1.SchemeGroupVersion.WithResource("nodes")}, remote.Selector{})
	created := map[string]time.Time{}
	for _, n := range nodes {
		created[n.Name] = n.CreationTimestamp.Time
	}
	for i, a := range in.Agents {
		in.Agents[i].NodeCreated = created[a.Node]
	}
}
