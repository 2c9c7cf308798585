package controller

import (
	"context"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/controller/quarantine/store"
	"aether.io/aether/internal/kube/configmap"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source/lastgood"
)

// ConfigMaps in the release namespace that persist state which cannot be rebuilt from API objects.
const (
	lastGoodConfigMap   = "aether-last-good"
	quarantineConfigMap = "aether-quarantine"
)

// configMap addresses a ConfigMap in the release namespace.
func (k *cluster) configMap(name string) configmap.Config {
	return configmap.Config{Client: k.client, Namespace: k.cfg.ReleaseNamespace, Name: name, Log: k.cfg.Log}
}

// setupLastGood persists the last known good versions of invalid objects. They are encrypted with
// a key derived from the CA, which every replica has, so no permission to write Secrets is needed.
func (k *cluster) setupLastGood() error {
	storage, err := configmap.New(k.configMap(lastGoodConfigMap))
	if err != nil {
		return err
	}
	k.lastGood, err = lastgood.New(lastgood.Config{
		Backend: storage,
		Keys:    func() ([][]byte, error) { return k.ca.Derive(lastgood.Purpose) },
		Await:   k.awaitCA,
		Used:    k.inUse,
		Synced:  func() bool { return k.pipeline.Synced() },
		OnFault: func(err error) { k.problems.SetPersistence(storage.String(), err) },
		Log:     k.cfg.Log,
	})
	if err != nil {
		return err
	}
	k.platform.reencrypted = k.lastGood.UsesCurrentKey
	k.platform.addLeader("last known good store", k.lastGood.Run)
	k.platform.add("CA key watch", k.watchCAKey)
	return nil
}

// inUse returns which of the given objects are in effect. The release namespace's MeshConfig
// always counts, because future Gateways will inherit from it. IngressParameters always count too.
func (k *cluster) inUse(keys []object.Key) map[object.Key]bool {
	used := k.pipeline.Used(keys)
	used[object.Key{Kind: object.MeshConfig, Namespace: k.cfg.ReleaseNamespace, Name: configv1.MeshConfigName}] = true
	for _, id := range keys {
		used[id] = used[id] || id.Kind == object.IngressParameters
	}
	return used
}

// watchCAKey re-encrypts the last known good versions when the CA key changes, until ctx is done.
func (k *cluster) watchCAKey(ctx context.Context) error {
	for {
		changed := k.ca.Changed()
		k.lastGood.Notify()
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}

func (k *cluster) setupQuarantineStore() error {
	storage, err := configmap.New(k.configMap(quarantineConfigMap))
	if err != nil {
		return err
	}
	entries := store.ConfigMap{Storage: storage, OnFault: func(err error) { k.problems.SetPersistence(storage.String(), err) }}
	k.platform.quarantine = leaderStore{entries, k.term}
	return nil
}
