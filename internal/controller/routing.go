package controller

import (
	"time"

	"aether.io/aether/internal/controller/events"
	"aether.io/aether/internal/controller/pipeline"
	"aether.io/aether/internal/controller/propagation"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/controller/status/exporthealth"
	"aether.io/aether/internal/discovery/cache"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing"
)

// setupRouting creates the path from objects to Envoy resources and statuses.
func (c *controller) setupRouting() error {
	standalone := c.cfg.Standalone != nil // one proxy serves all Gateways, without Services
	workers, replica := 0, ""
	if !standalone {
		replica = c.cfg.Hostname
	}
	if !standalone && c.cfg.Cluster.ProxyTemplate != nil {
		workers = c.cfg.Cluster.ProxyTemplate.Workers()
	}
	graph, err := routing.New(routing.Config{
		ControllerName: controllerName, ReleaseNamespace: c.cfg.ReleaseNamespace,
		Address: c.cfg.ListenerAddress, PublishAddresses: []string{c.cfg.ListenerAddress}, PortOffset: c.cfg.PortOffset,
		AccessLogPath: c.cfg.AccessLog, TrustFile: c.cfg.SystemCAFile, System: c.cfg.system(), Collector: c.collector(),
		GatewayServices: !standalone, Standalone: standalone, SharedMemory: c.cfg.SharedProxyMemory, SharedWorkers: workers,
		SharedListeners: c.cfg.SharedProxyListeners, SharedCertificates: c.cfg.SharedProxyCertificates, SharedOnly: c.cfg.sharedOnly(),
		Mesh: c.cfg.mesh(), MeshMemory: c.cfg.MeshMemory, MeshHTTP: c.cfg.MeshHTTP, MeshAccess: c.cfg.MeshAccess, TrustDomain: c.cfg.meshTrustDomain(), Namespaces: c.cfg.namespaces(),
		LimitStore:                 c.cfg.limitStore(),
		NoPlaintextPorts:           c.cfg.NoPlaintextPorts,
		MeshExcludedRuntimeClasses: c.cfg.MeshExcludedRuntimeClasses,
	})
	if err != nil {
		return err
	}
	c.cache = cache.New(cache.Config{Replica: replica, AckDeadline: c.cfg.AckDeadline, Log: c.cfg.Log})
	c.propagation = propagation.New(c.cache, c.journal, time.Now)
	c.statuses, err = status.New(status.Config{
		Observer: c.cache, Sink: c.platform.statusSink, Pods: c.platform.pods, Sweep: c.platform.sweepStatuses,
		Grace: c.cfg.AckDeadline, ReleaseNamespace: c.cfg.ReleaseNamespace,
		Partial: func() bool { return c.roster.Partial() },
		Log:     c.cfg.Log, Registerer: c.cfg.Metrics,
	})
	if err != nil {
		return err
	}
	if err := c.setupExportHealth(); err != nil {
		return err
	}
	c.pipeline, err = pipeline.New(pipeline.Config{
		Graph: graph, Cache: c.cache, Store: c.platform.quarantine, Provisioner: c.platform.provisioner,
		Statuses: statusFanout{c.statuses, c.exportHealth, c.events},
		Recorder: recorderFanout{c.propagation, c.events},
		Tracer:   c.cfg.Telemetry.Tracer(pipelineTracer), Log: c.cfg.Log,
	})
	return err
}

// statusFanout also passes statuses to the export health engine and the Event reporter.
type statusFanout struct {
	pipeline.Statuses
	exportHealth *exporthealth.Engine
	events       *events.Reporter
}

// Update implements [pipeline.Statuses].
func (f statusFanout) Update(statuses []routing.Status) {
	f.Statuses.Update(statuses)
	f.exportHealth.Update(statuses)
	f.events.UpdateIngresses(statuses)
}

// recorderFanout also passes quarantined objects and Services over the mesh quota to the Event reporter.
type recorderFanout struct {
	pipeline.Recorder
	events *events.Reporter
}

// Record implements [pipeline.Recorder].
func (f recorderFanout) Record(b pipeline.Batch, d routing.Delta) {
	f.Recorder.Record(b, d)
	f.events.UpdateOverQuota(d.OverQuota)
}

// SetRejected implements [pipeline.Recorder].
func (f recorderFanout) SetRejected(quarantined map[object.Key]string, rejected map[resource.Name]bool) {
	f.Recorder.SetRejected(quarantined, rejected)
	f.events.SetQuarantined(quarantined)
}
