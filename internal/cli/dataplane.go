package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/process/inspect"
)

// relistInterval is how often "top" and "tap" look for pods that were created or deleted.
const relistInterval = 10 * time.Second

// dataPlane tracks the proxies and agents of an instance. Its methods pass their clients by name to set.
type dataPlane struct {
	listed time.Time
	gaps   []top.Gap // pods that have no client
}

// start finds the proxies and agents. It fails if none is running on a cluster.
func (d *dataPlane) start(ctx context.Context, i *instance, set func(map[string]*inspect.Client)) error {
	if i.cluster == nil {
		set(map[string]*inspect.Client{"proxy": inspect.NewClient(i.dir.ProxySocket())})
		return nil
	}
	switch found, err := d.list(ctx, i, set); {
	case err != nil:
		return err
	case found == 0:
		return fmt.Errorf("found no running proxy or agent pods in %s; check --release-namespace and --context, and that a Gateway exists", i.cluster.Location())
	}
	return nil
}

// refresh lists the pods again if that is due, and returns the pods that have no client.
func (d *dataPlane) refresh(ctx context.Context, i *instance, set func(map[string]*inspect.Client)) []top.Gap {
	var stale []top.Gap
	if i.cluster != nil && time.Since(d.listed) >= relistInterval {
		if _, err := d.list(ctx, i, set); err != nil {
			stale = []top.Gap{{Source: "new pods", Message: err.Error()}}
		}
	}
	return slices.Concat(stale, d.gaps)
}

// list returns the number of running proxy and agent pods.
func (d *dataPlane) list(ctx context.Context, i *instance, set func(map[string]*inspect.Client)) (int, error) {
	proxies, complete, err := i.cluster.VisibleProxies(ctx)
	if err != nil {
		return 0, err
	}
	agents, err := i.cluster.Agents(ctx)
	if err != nil {
		return 0, err
	}
	d.listed, d.gaps = time.Now(), nil
	if !complete {
		d.gaps = []top.Gap{{Source: "dedicated proxies", Message: "you need permission to list pods in all namespaces to find any"}}
	}
	clients := map[string]*inspect.Client{}
	for _, p := range slices.Concat(proxies, agents) {
		switch name := p.Namespace + "/" + p.Name; {
		case p.Running:
			clients[name] = i.cluster.PodClient(p)
		case p.State != string(corev1.PodFailed) && p.State != string(corev1.PodSucceeded): // its Envoy may still serve
			d.gaps = append(d.gaps, top.Gap{Source: name, Message: "unreachable: the pod is " + p.State})
		}
	}
	set(clients)
	return len(clients), nil
}

// explainProxy replaces a failure to reach the proxy of a standalone instance that is not running.
func (i *instance) explainProxy(err error) error {
	if i.cluster == nil && (errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, os.ErrNotExist)) && !running(i.settings) {
		return i.notRunning()
	}
	return err
}
