package agent

import (
	"context"
	"net/http"

	"aether.io/aether/internal/mesh/agent/audit"
	"aether.io/aether/internal/mesh/agent/watch"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/proxy/calllog"
	"aether.io/aether/internal/proxy/livestats"
)

func (a *agent) setupWatch() (err error) {
	node := watch.Node{Targets: a.reconciler.Targets, ProbeSources: a.kernel.ProbeSourcesOf, Guard: a.kernel.Guard}
	config := watch.Config{
		Node: node, Stream: a.reconciler.SetWatched, ClusterAddresses: a.reconciler.ClusterAddresses, Losses: a.CallLog.Losses, Log: a.c.Log,
		BoundaryAddresses: a.reconciler.BoundaryAddresses,
		OpenStreams:       func(ctx context.Context) ([]mesh.OpenStream, error) { return livestats.OpenStreams(ctx, a.Admin) },
	}
	a.watcher = watch.New(config)
	a.auditor, err = audit.New(config, a.c.Metrics, a.wake.Send)
	a.CallLog.Subscribe(func(entries []calllog.Entry) {
		a.reconciler.Recheck(entries)
		a.watcher.Record(entries)
		a.auditor.Record(entries)
	})
	return err
}

func (a *agent) targetsChanged() {
	a.watcher.Wake()
	a.auditor.Wake()
}

func (a *agent) auditProgress(sandboxID string) audit.Progress { return a.auditor.Progress(sandboxID) }

func (a *agent) readAudit(r *http.Request) observe.Audit {
	record := a.auditor.Read(r.Context(), r.URL.Query().Get(observe.NamespaceParameter))
	record.Departures = a.reconciler.Departures()
	return record
}

func (a *agent) readWatch(r *http.Request) (observe.Report, error) {
	q := r.URL.Query()
	return a.watcher.Read(r.Context(), q.Get(observe.NamespaceParameter), q.Get(observe.WatchParameter), q.Has(observe.StopParameter))
}
