package controller

import (
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/types"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/controller/agentdrain"
	"aether.io/aether/internal/controller/enrollment"
	"aether.io/aether/internal/controller/events"
	"aether.io/aether/internal/controller/podowner"
	"aether.io/aether/internal/controller/projection"
	"aether.io/aether/internal/controller/provision/workload"
	"aether.io/aether/internal/controller/proxypod"
	"aether.io/aether/internal/controller/startuptaint"
	"aether.io/aether/internal/controller/status"
	statuskube "aether.io/aether/internal/controller/status/kube"
	"aether.io/aether/internal/controller/successor"
	"aether.io/aether/internal/controller/trustbundle"
	"aether.io/aether/internal/identity/attest/tokenreview"
	cakube "aether.io/aether/internal/identity/ca/kube"
	"aether.io/aether/internal/identity/svid"
	"aether.io/aether/internal/kube/election"
	"aether.io/aether/internal/kube/event"
	"aether.io/aether/internal/model/object"
	routingworkload "aether.io/aether/internal/routing/workload"
	"aether.io/aether/internal/source"
	sourcekube "aether.io/aether/internal/source/kube"
	"aether.io/aether/internal/source/lastgood"
)

// Client-side rate limits, set high so that the API server's priority and fairness does the
// throttling.
const (
	clientQPS   = 500
	clientBurst = 1000
)

// statusManager, followed by the release namespace, is the field manager for statuses. It lets
// managedFields distinguish the writes of different releases.
const statusManager = "aether-controller/"

// cluster builds the Kubernetes platform. Every replica serves proxies, but only the leader writes
// statuses, Gateway infrastructure and persisted state.
type cluster struct {
	*controller
	client *rest.Config
	term   *election.Term

	projection *projection.Engine
	lastGood   *lastgood.Store
}

func (c *controller) setupCluster() error {
	cfg := c.cfg.Cluster
	k := &cluster{controller: c, client: rest.CopyConfig(cfg.Client), term: &election.Term{}}
	k.client.QPS, k.client.Burst = clientQPS, clientBurst
	k.client.UserAgent = rest.DefaultKubernetesUserAgent() // identifies the controller in audit logs
	c.platform.listenBootstrap = listenTCP(cfg.DiscoveryAddress, cfg.BootstrapPort)
	c.platform.listenStream = listenTCP(cfg.DiscoveryAddress, cfg.StreamPort)
	c.addHTTPListeners(cfg)
	return inOrder(
		k.setupLastGood, k.setupQuarantineStore, k.setupProjection, k.setupSource, k.setupCAStorage,
		k.setupPods, k.setupEvents, k.setupDenials, k.setupProvisioning, k.setupSeeding, k.setupStartupTaint, k.setupAgentDrains,
		k.setupElection,
	)
}

// setupSource creates the source and the status sink, which compares the statuses that the source
// sees with the desired ones.
func (k *cluster) setupSource() error {
	cfg, namespace := k.cfg.Cluster, k.cfg.ReleaseNamespace
	sink, err := statuskube.New(statuskube.Config{
		Client: k.client, ControllerName: controllerName, FieldManager: statusManager + namespace, FormerFieldManager: legacyStatusManager,
	})
	if err != nil {
		return err
	}
	// The epoch is stored with the trust bundle, which proxies already mount.
	epochs, err := sourcekube.NewEpochStore(k.client, types.NamespacedName{Namespace: namespace, Name: cakube.BundleName})
	if err != nil {
		return err
	}
	policyRecords, err := sourcekube.NewPolicyRecords(k.client, types.NamespacedName{Namespace: namespace, Name: cakube.BundleName})
	if err != nil {
		return err
	}
	objects, err := sourcekube.New(sourcekube.Config{
		Client: k.client, Namespaces: cfg.Namespaces, Class: cfg.GatewayClass, Pods: cfg.Mesh, PolicyRecords: policyRecords,
		Withheld: types.NamespacedName{Namespace: namespace, Name: cfg.CASecret},
		Pinned: func(id object.Key) bool {
			return id == k.collectorCAKey() || id == routingworkload.RemovalKey(namespace) || id.Kind == object.ConfigMap && id.Name == trustbundle.Name ||
				k.cfg.isLimitStoreSecret(id)
		},
		OnObject: func(id object.Key, o object.Object) {
			k.projection.Seen(id, o)
			if sink.Has(id.Kind) {
				sink.Observe(id, o)
				k.statuses.ObserveStored(id, o.GetUID(), sink.HasOurs(o), func(d status.Document) bool { return sink.Matches(o, d) })
			}
		},
		Epochs: epochs, LastGood: k.lastGood, Log: k.cfg.Log, Registerer: k.cfg.Metrics,
	})
	if err != nil {
		return err
	}
	k.platform.statusSink = leaderSink{sink, k.term}
	k.platform.restored = objects.Restored
	k.platform.sourceError = objects.CheckSynced
	k.platform.watch = func(ctx context.Context, apply batchFunc) error {
		return objects.Run(ctx, func(ctx context.Context, b source.Batch) error {
			defer k.lastGood.Notify() // the batch may change which last known good versions are in use
			sink.Forget(b.Changes)
			return apply(ctx, b)
		})
	}
	return nil
}

// setupCAStorage stores the CA in a Secret and publishes its roots in ConfigMaps.
func (k *cluster) setupCAStorage() error {
	cfg, namespace := k.cfg.Cluster, k.cfg.ReleaseNamespace
	secret, err := cakube.NewSecret(cakube.SecretConfig{Client: k.client, Namespace: namespace, Name: cfg.CASecret, External: cfg.ExternalCA})
	if err != nil {
		return err
	}
	bundle, err := cakube.NewBundle(cakube.BundleConfig{
		Client: k.client, ReleaseNamespace: namespace,
		Namespaces:         func() []string { return k.bundles.Needed() },
		ObsoleteNamespaces: k.obsoleteBundles,
		OnProblems:         k.reportTrustProblems,
	})
	if err != nil {
		return err
	}
	k.platform.caLocation = "Secret " + namespace + "/" + cfg.CASecret
	k.platform.caStore, k.platform.term = secret, k.term
	if !cfg.ExternalCA {
		k.platform.caUpdater, k.platform.caRepair = secret, cakube.Repair(namespace, cfg.CASecret)
	}
	k.platform.staleBundles = bundle.StaleNamespaces
	k.platform.caPublisher = leaderPublisher{bundle, k.term}
	k.platform.caRecords, err = cakube.NewRecords(k.client, namespace)
	return err
}

// reportTrustProblems tells the dedicated Gateways of a namespace why their trust bundle is not maintained.
func (k *cluster) reportTrustProblems(problems map[string]error) {
	for _, ns := range k.problems.SetTrustProblems(problems) {
		reason := events.ReasonTrustRefused
		if errors.Is(problems[ns], cakube.ErrNotManaged) {
			reason = events.ReasonTrustConflict
		}
		for _, gw := range k.pipeline.DedicatedIn(ns) {
			k.events.Warn(event.Regarding(gw), reason, trustbundle.Explain(problems[ns]))
		}
	}
}

// setupPods creates the components that authenticate and watch proxy pods, and that write the
// condition of meshed pods.
func (k *cluster) setupPods() (err error) {
	if k.platform.attester, err = tokenreview.New(tokenreview.Config{Client: k.client}); err != nil {
		return err
	}
	if k.platform.owners, err = podowner.New(k.client); err != nil {
		return err
	}
	var agents, registrars string
	if k.cfg.mesh() {
		agents, registrars = k.cfg.Cluster.AgentSelector, k.cfg.Cluster.RegistrarSelector
		if k.platform.conditions, err = enrollment.NewAPI(k.client); err != nil {
			return err
		}
		if k.platform.successors, err = successor.New(k.client, k.cfg.ReleaseNamespace); err != nil {
			return err
		}
	}
	pods, err := proxypod.New(proxypod.Config{
		Client: k.client, Namespace: k.cfg.ReleaseNamespace, Namespaces: k.cfg.Cluster.Namespaces, Restored: k.platform.restored,
		Shared: k.cfg.Cluster.SharedProxySelector, Dedicated: workload.AllPods, Agents: agents, Registrars: registrars,
		Owned:   func(ctx context.Context, w svid.Workload) error { return k.accounts.Owned(ctx, w) },
		Changed: func() { k.statuses.ProxiesChanged() },
		Deleted: func(uid string) { k.cache.Forget(uid) },
		Log:     k.cfg.Log,
	})
	if err != nil {
		return err
	}
	k.platform.pods, k.platform.clientPods = pods, pods.All
	k.platform.podAddresses, k.platform.agentNodes = pods.Addresses, pods.AgentNodes
	k.platform.add("proxy pod watch", pods.Run)
	return nil
}

// setupStartupTaint has the leader remove the mesh's startup taint, if one is configured.
func (k *cluster) setupStartupTaint() error {
	cfg := k.cfg.Cluster
	if cfg.StartupTaint == "" {
		return nil
	}
	client, err := coreclient.NewForConfig(k.client)
	if err != nil {
		return err
	}
	remover, err := startuptaint.New(startuptaint.Config{
		Client: client, Key: cfg.StartupTaint, Namespace: k.cfg.ReleaseNamespace, Agents: cfg.AgentSelector, Restored: k.platform.restored, Log: k.cfg.Log,
	})
	if err != nil {
		return err
	}
	k.platform.addLeader("startup taint", remover.Run)
	return nil
}

// setupAgentDrains has the leader detach draining agents from their DaemonSet, if that is enabled.
func (k *cluster) setupAgentDrains() error {
	cfg := k.cfg.Cluster
	if !cfg.DetachAgents {
		return nil
	}
	client, err := coreclient.NewForConfig(k.client)
	if err != nil {
		return err
	}
	drains, err := agentdrain.New(agentdrain.Config{
		Pods: client.Pods(k.cfg.ReleaseNamespace), Agents: cfg.AgentSelector, Restored: k.platform.restored, Log: k.cfg.Log,
	})
	if err != nil {
		return err
	}
	k.platform.addLeader("agent drains", drains.Run)
	return nil
}

func (k *cluster) setupEvents() error {
	api, err := event.NewAPI(k.client, controllerName, k.cfg.Hostname)
	if err != nil {
		return err
	}
	recorder, err := event.New(event.Config{Sink: api, Log: k.cfg.Log, Registerer: k.cfg.Metrics})
	if err != nil {
		return err
	}
	k.platform.recordEvent = recorder.Record
	k.platform.add("Event recorder", recorder.Run)
	k.platform.addLeader("object Events", func(ctx context.Context) error { return k.events.Run(ctx) })
	k.platform.addLeader("Ingress Events", func(ctx context.Context) error { return k.events.RunIngresses(ctx) })
	return nil
}
