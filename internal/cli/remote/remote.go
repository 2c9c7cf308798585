// Package remote queries an Aether installation from outside its cluster. It finds the pods and
// reaches their loopback inspection port by port forwarding through the API server.
//
// Requests use the caller's credentials, and Kubernetes RBAC alone decides access. The package opens
// no local port, because other users of the machine could connect to it.
package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coordinationclient "k8s.io/client-go/kubernetes/typed/coordination/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/process/inspect"
)

const (
	// InspectPort is the loopback port of the inspection API in controller, proxy and agent pods.
	InspectPort = 8083
	// HealthPort is the port of the readiness probe in the same pods.
	HealthPort = 8082
	// DefaultNamespace is the default release namespace.
	DefaultNamespace = "aether-system"

	callTimeout = 10 * time.Second // per API request
	leaseName   = "aether-controller"
	name        = "app.kubernetes.io/name=aether,"
	controllers = name + "app.kubernetes.io/component=controller"
	shared      = name + "app.kubernetes.io/component=shared-proxy"
	dedicated   = name + "app.kubernetes.io/component=dedicated-proxy"
	agents      = name + "app.kubernetes.io/component=agent"
	registrars  = name + "app.kubernetes.io/component=registrar"
)

// Config configures an Installation.
type Config struct {
	Client    *rest.Config // required; needs list on pods and create on pods/portforward in Namespace
	Namespace string       // defaults to DefaultNamespace
	Context   string       // optional kubeconfig context name, used in messages

	// WithoutCredentials makes Get, Select and ListKinds report Secrets and ConfigMaps as unavailable, without a request.
	WithoutCredentials bool
}

// Installation is a client for the Aether release in one namespace.
type Installation struct {
	c      Config
	core   coreclient.CoreV1Interface
	leases coordinationclient.LeaseInterface
	lists  rest.Interface // has no timeout; each request sets its own

	metadata          metadata.Interface
	credentials       credentialCache
	watched           watchedVersions
	spawnWatch        func(func(context.Context)) // nil before WatchCredentials
	credentialChanged func()
}

// New returns an Installation. It does not contact the API server.
func New(c Config) (*Installation, error) {
	if c.Client == nil {
		return nil, errors.New("remote: Config.Client is required")
	}
	if c.Namespace == "" {
		c.Namespace = DefaultNamespace
	}
	one := rest.CopyConfig(c.Client)
	one.Timeout = callTimeout
	core, err := coreclient.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create the Pod client: %w", err)
	}
	leases, err := coordinationclient.NewForConfig(one)
	if err != nil {
		return nil, fmt.Errorf("create the Lease client: %w", err)
	}
	lists, err := coreclient.NewForConfig(c.Client)
	if err != nil {
		return nil, fmt.Errorf("create the list client: %w", err)
	}
	partial, err := metadata.NewForConfig(c.Client)
	if err != nil {
		return nil, fmt.Errorf("create the metadata client: %w", err)
	}
	return &Installation{c: c, lists: lists.RESTClient(), metadata: partial, core: core, leases: leases.Leases(c.Namespace)}, nil
}

// Location describes the namespace and context for use in messages.
func (i *Installation) Location() string {
	if i.c.Context == "" {
		return "namespace " + i.c.Namespace
	}
	return fmt.Sprintf("namespace %s of context %s", i.c.Namespace, i.c.Context)
}

// Controllers lists the controller pods.
func (i *Installation) Controllers(ctx context.Context) ([]Pod, error) {
	return i.pods(ctx, i.c.Namespace, controllers)
}

// Proxies lists the shared proxy pods. It includes dedicated proxy pods if the user may list pods in
// all namespaces.
func (i *Installation) Proxies(ctx context.Context) ([]Pod, error) {
	out, _, err := i.VisibleProxies(ctx)
	return out, err
}

// VisibleProxies is like Proxies, and also reports whether the list includes dedicated proxy pods.
func (i *Installation) VisibleProxies(ctx context.Context) (pods []Pod, complete bool, err error) {
	out, err := i.pods(ctx, i.c.Namespace, shared)
	if err != nil {
		return nil, false, err
	}
	more, err := i.pods(ctx, metav1.NamespaceAll, dedicated)
	if err != nil && !apierrors.IsForbidden(err) {
		return nil, false, err
	}
	return append(out, more...), err == nil, nil
}

func (i *Installation) pods(ctx context.Context, namespace, selector string) ([]Pod, error) {
	list, err := i.core.Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err != nil {
		return nil, i.Explain(err, "list", "pods", namespace)
	}
	out := make([]Pod, 0, len(list.Items))
	for n := range list.Items {
		out = append(out, SummarizePod(&list.Items[n]))
	}
	return out, nil
}

// Leader returns the controller replica to query. All replicas know all proxies, but the leader is
// preferred because it writes the statuses. If the leader is down or the Lease is unreadable, Leader
// returns another replica.
func (i *Installation) Leader(ctx context.Context) (Pod, error) {
	all, err := i.Controllers(ctx)
	if err != nil {
		return Pod{}, err
	}
	holder := ""
	if lease, err := i.leases.Get(ctx, leaseName, metav1.GetOptions{}); err == nil && lease.Spec.HolderIdentity != nil {
		holder, _, _ = strings.Cut(*lease.Spec.HolderIdentity, "_")
	}
	return choose(all, holder, i.Location())
}

// LeaderClient returns a client that looks up the leader on each connection. The caller must close it.
func (i *Installation) LeaderClient() *inspect.Client {
	return inspect.NewRemoteClient(func(ctx context.Context) (net.Conn, error) {
		p, err := i.Leader(ctx)
		if err != nil {
			return nil, err
		}
		return i.dial(ctx, p, InspectPort)
	})
}

// PodClient returns a client for one pod. The caller must close it.
func (i *Installation) PodClient(p Pod) *inspect.Client { return i.PortClient(p, InspectPort) }

// PortClient returns a client for one port of a pod. The caller must close it.
func (i *Installation) PortClient(p Pod, port uint16) *inspect.Client {
	return inspect.NewRemoteClient(func(ctx context.Context) (net.Conn, error) { return i.dial(ctx, p, port) })
}

func (i *Installation) dial(ctx context.Context, p Pod, port uint16) (net.Conn, error) {
	conn, err := dial(ctx, i.c.Client, types.NamespacedName{Namespace: p.Namespace, Name: p.Name}, port)
	if err != nil {
		return nil, i.Explain(err, "create", "pods/portforward", p.Namespace)
	}
	return conn, nil
}
