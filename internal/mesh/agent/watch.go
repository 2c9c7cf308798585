package agent

import (
	"context"
	"net/http"

	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/livestats"
)

func (a *agent) setupWatch() (err error) {
	node := watch.Node{Targets: a.reconciler.Targets, ProbeSources: a.kernel.ProbeSourcesOf}
	a.watcher = watch.New(watch.Config{
		Node: node, Stream: a.reconciler.SetWatched, ClusterAddresses: a.reconciler.ClusterAddresses, Losses: a.CallLog.Losses, Log: a.c.Log,
		OpenStreams: func(ctx context.Context) ([]mesh.OpenStream, error) { return livestats.OpenStreams(ctx, a.Admin) },
	})
	a.CallLog.Subscribe(a.watcher.Record)
	a.auditor, err = watch.NewAuditor(node, a.c.Log, a.c.Metrics)
	return err
}

func (a *agent) targetsChanged() {
	a.watcher.Wake()
	a.auditor.Wake()
}

func (a *agent) readWatch(r *http.Request) (observe.Report, error) {
	q := r.URL.Query()
	return a.watcher.Read(r.Context(), q.Get(observe.NamespaceParameter), q.Get(observe.WatchParameter), q.Has(observe.StopParameter))
}
