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

const (
	// relistInterval is how often "top" looks for pods that were created or deleted.
	relistInterval = 10 * time.Second
	// maxTrafficBytes limits a reading. Any user who can create pods can give one a dedicated proxy's labels.
	maxTrafficBytes = 16 << 20
)

// trafficSource reads the traffic of a proxy or an agent.
type trafficSource struct{ *inspect.Client }

func (s trafficSource) Read(ctx context.Context) (traffic inspect.Traffic, err error) {
	err = s.GetAtMost(ctx, inspect.TrafficPath, maxTrafficBytes, &traffic)
	return traffic, err
}

// topFleet keeps a monitor's sources equal to the proxies and agents of an instance.
type topFleet struct {
	instance *instance
	monitor  top.Monitor

	listed time.Time
	gaps   []top.Gap // pods that are not among the sources
}

// start takes the first readings. It fails if no source can be read.
func (f *topFleet) start(ctx context.Context) error {
	i := f.instance
	if i.cluster == nil {
		f.monitor.SetSources(map[string]top.Source{"proxy": trafficSource{inspect.NewClient(i.dir.ProxySocket())}})
		err := f.monitor.Poll(ctx)
		if (errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, os.ErrNotExist)) && !running(i.settings) {
			return i.notRunning()
		}
		return err
	}
	switch found, err := f.list(ctx); {
	case err != nil:
		return err
	case found == 0:
		return fmt.Errorf("found no running proxy or agent pods in %s; check --release-namespace and --context, and that a Gateway exists", i.cluster.Location())
	}
	return f.monitor.Poll(ctx)
}

// refresh takes further readings. The report is valid even with an error, and then lists the failures.
func (f *topFleet) refresh(ctx context.Context, filter top.Filter) (top.Report, error) {
	var stale []top.Gap
	if f.instance.cluster != nil && time.Since(f.listed) >= relistInterval {
		if _, err := f.list(ctx); err != nil {
			stale = []top.Gap{{Source: "new pods", Message: err.Error()}}
		}
	}
	err := f.monitor.Poll(ctx)
	report := f.monitor.Report(time.Now(), filter)
	report.Incomplete = append(report.Incomplete, slices.Concat(stale, f.gaps)...)
	return report, err
}

// list sets the sources to the running proxy and agent pods, and returns their number.
func (f *topFleet) list(ctx context.Context) (int, error) {
	cluster := f.instance.cluster
	proxies, complete, err := cluster.VisibleProxies(ctx)
	if err != nil {
		return 0, err
	}
	agents, err := cluster.Agents(ctx)
	if err != nil {
		return 0, err
	}
	f.listed, f.gaps = time.Now(), nil
	if !complete {
		f.gaps = []top.Gap{{Source: "dedicated proxies", Message: "you need permission to list pods in all namespaces to find any"}}
	}
	sources := map[string]top.Source{}
	for _, p := range slices.Concat(proxies, agents) {
		switch name := p.Namespace + "/" + p.Name; {
		case p.Running:
			sources[name] = trafficSource{cluster.PodClient(p)}
		case p.State != string(corev1.PodFailed) && p.State != string(corev1.PodSucceeded): // its Envoy may still serve
			f.gaps = append(f.gaps, top.Gap{Source: name, Message: "unreachable: the pod is " + p.State})
		}
	}
	f.monitor.SetSources(sources)
	return len(sources), nil
}
