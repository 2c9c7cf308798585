package controller

import (
	"crypto/sha256"
	"encoding/hex"

	"aether.io/aether/internal/controller/limithealth"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
)

// limitStore returns the store for shared rate limits. A standalone instance has no namespace UID, so its host and
// state directory identify it.
func (c *Config) limitStore() routing.LimitStore {
	s := c.LimitStore
	if s.Installation == "" && c.Standalone != nil {
		sum := sha256.Sum256([]byte(c.Hostname + ":" + c.Standalone.StateDir))
		s.Installation = hex.EncodeToString(sum[:8])
	}
	return s
}

// isLimitStoreSecret reports whether an object holds the store's credentials for the proxies of its namespace.
func (c *Config) isLimitStoreSecret(k object.Key) bool {
	return k.Kind == object.Secret && k.Name == c.LimitStore.Secret
}

// setupLimitHealth creates the component that reports the proxies that cannot use the store.
func (c *controller) setupLimitHealth() error {
	address := c.cfg.LimitStore.Address
	if address == "" {
		return nil
	}
	monitor, err := limithealth.New(limithealth.Config{
		Fleet: c.cache, Registerer: c.cfg.Metrics, OnProblem: func(message string) { c.problems.SetLimitStore(address, message) },
	})
	if err != nil {
		return err
	}
	c.platform.add("rate limit health", monitor.Run)
	return nil
}
