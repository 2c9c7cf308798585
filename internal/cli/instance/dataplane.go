package instance

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/process/inspect"
)

// relistInterval is how often "top" and "tap" look for pods that were created or deleted.
const relistInterval = 10 * time.Second

// DataPlane tracks the proxies and agents of an instance. Its methods pass their clients by name to set.
type DataPlane struct {
	listed time.Time
	gaps   []Gap // pods that have no client
}

// Start finds the proxies and agents. It fails if none is running on a cluster.
func (d *DataPlane) Start(ctx context.Context, i *Instance, set func(map[string]*inspect.Client)) error {
	if i.Cluster == nil {
		set(map[string]*inspect.Client{"proxy": inspect.NewClient(i.State.ProxySocket())})
		return nil
	}
	switch found, err := d.list(ctx, i, set); {
	case err != nil:
		return err
	case found == 0:
		return fmt.Errorf("found no running proxy or agent pods in %s; check --release-namespace and --context, and that a Gateway exists", i.Cluster.Location())
	}
	return nil
}

// Refresh lists the pods again if that is due, and returns the pods that have no client.
func (d *DataPlane) Refresh(ctx context.Context, i *Instance, set func(map[string]*inspect.Client)) []Gap {
	var stale []Gap
	if i.Cluster != nil && time.Since(d.listed) >= relistInterval {
		if _, err := d.list(ctx, i, set); err != nil {
			stale = []Gap{{Source: "new pods", Message: err.Error()}}
		}
	}
	return slices.Concat(stale, d.gaps)
}

// list returns the number of running proxy and agent pods.
func (d *DataPlane) list(ctx context.Context, i *Instance, set func(map[string]*inspect.Client)) (int, error) {
	proxies, complete, err := i.Cluster.VisibleProxies(ctx)
	if err != nil {
		return 0, err
	}
	agents, err := i.Cluster.Agents(ctx)
	if err != nil {
		return 0, err
	}
	d.listed, d.gaps = time.Now(), nil
	if !complete {
		d.gaps = []Gap{{Source: "dedicated proxies", Message: "you need permission to list pods in all namespaces to find any"}}
	}
	clients := map[string]*inspect.Client{}
	for _, p := range slices.Concat(proxies, agents) {
		switch name := p.Namespace + "/" + p.Name; {
		case p.Running:
			clients[name] = i.Cluster.PodClient(p)
		case p.State != string(corev1.PodFailed) && p.State != string(corev1.PodSucceeded): // its Envoy may still serve
			d.gaps = append(d.gaps, Gap{Source: name, Message: "unreachable: the pod is " + p.State})
		}
	}
	set(clients)
	return len(clients), nil
}

// Gap names a proxy or an agent whose traffic a result omits, wholly or in part.
type Gap struct {
	Source  string `json:"source"`
	Message string `json:"message"`
}
