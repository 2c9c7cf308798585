package controller

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/projection"
	"aether.io/aether/internal/controller/provision"
	"aether.io/aether/internal/controller/provision/finalizer"
	"aether.io/aether/internal/controller/seed"
	"aether.io/aether/internal/controller/status"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/infra"
	"aether.io/aether/internal/routing/key"
)

// setupProvisioning creates the engines that manage Gateway infrastructure and GatewayClass
// finalizers.
func (k *cluster) setupProvisioning() error {
	cfg := k.cfg.Cluster
	selector, err := labels.ConvertSelectorToLabelsMap(cfg.SharedProxySelector)
	if err != nil {
		return fmt.Errorf("parse shared proxy selector: %w", err)
	}
	finalizers, err := finalizer.New(finalizer.Config{Client: k.client, ControllerName: controllerName, Log: k.cfg.Log})
	if err != nil {
		return err
	}
	provisioner, err := provision.New(provision.Config{
		Client: k.client, Namespace: k.cfg.ReleaseNamespace, Namespaces: cfg.Namespaces, Restored: k.platform.restored,
		Selector: selector, Template: cfg.ProxyTemplate, Overlap: cfg.ProxyOverlap, SharedOnly: cfg.SharedOnly, HostPortGateway: cfg.HostPortGateway,
		OnProblems: k.reportProvisioning,
		Warn:       func(about corev1.ObjectReference, reason, note string) { k.events.Warn(about, reason, note) },
		Log:        k.cfg.Log,
	})
	if err != nil {
		return err
	}
	k.platform.provisioner = provisionerFanout{provisioner, finalizers, k.projection}
	k.platform.addLeader("provisioning", provisioner.Run)
	k.platform.addLeader("GatewayClass finalizers", finalizers.Run)
	return k.cfg.Metrics.Register(provisioner.Collector())
}

// obsoleteBundles returns the namespaces whose trust bundle the controller should delete. Without
// dedicated Gateways, it has no permission to delete any.
func (k *cluster) obsoleteBundles() []string {
	if k.cfg.sharedOnly() {
		return nil
	}
	return k.bundles.Unneeded()
}

// reportProvisioning shows provisioning failures in Gateway statuses.
func (k *cluster) reportProvisioning(problems map[key.Name]condition.Problem) {
	byObject := make(map[object.Key]condition.Problem, len(problems))
	for gw, p := range problems {
		byObject[gw.Object(object.Gateway)] = p
	}
	k.statuses.SetInfraProblems(byObject)
}

// setupProjection copies MeshConfigs to the ConfigMap that agents mount, and reports the result in
// each MeshConfig's status.
func (k *cluster) setupProjection() error {
	name := projection.Name(k.cfg.Cluster.ReleaseName)
	storage, err := configmap.NewPart(k.configMap(name), projection.IsManagedKey)
	if err != nil {
		return err
	}
	k.projection, err = projection.New(projection.Config{
		Storage: storage, Namespace: k.cfg.ReleaseNamespace, Name: name,
		OnResult: func(r projection.Result) {
			k.statuses.Add(r.Key, status.Addition{UID: r.UID, Generation: r.Generation, Condition: r.Condition})
		},
		Forget: func(id object.Key) { k.statuses.Withdraw(id, configv1.MeshConfigProjected) },
		Log:    k.cfg.Log, Registerer: k.cfg.Metrics,
	})
	if err != nil {
		return err
	}
	k.platform.addLeader("projection", k.projection.Run)
	return nil
}

// setupSeeding makes the leader create the default MeshConfig, if enabled.
func (k *cluster) setupSeeding() error {
	if !k.cfg.Cluster.SeedMeshConfig {
		return nil
	}
	s, err := seed.New(seed.Config{Client: k.client, Namespace: k.cfg.ReleaseNamespace, Name: seed.Name(k.cfg.Cluster.ReleaseName), Log: k.cfg.Log})
	if err != nil {
		return err
	}
	k.platform.addLeader("seeding", s.Run)
	return nil
}

// provisionerFanout also passes object changes to the finalizer and projection engines.
type provisionerFanout struct {
	provisioner *provision.Engine
	finalizers  *finalizer.Engine
	projection  *projection.Engine
}

// Update passes the changes to all three engines.
func (f provisionerFanout) Update(changes []object.Change, wanted map[key.Name]*infra.Spec, complete bool) {
	f.finalizers.Observe(changes, complete)
	f.projection.Observe(changes, complete)
	f.provisioner.Update(changes, wanted, complete)
}
