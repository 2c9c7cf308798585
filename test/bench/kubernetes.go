package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"aether.io/aether/test/bench/kube"
	"aether.io/aether/test/bench/rig"
)

// Sizes of the Kubernetes benchmarks.
const (
	existing = 3000 // routes that exist before a new one is added
	atOnce   = 1000 // routes created at once
	atRest   = 5000 // routes and Services

	simulated = 200 // simulated proxies in the MeshConfig benchmark
	perSecond = 100 // MeshConfig edits per second in a storm
	storm     = time.Minute
)

func onKubernetes(ctx context.Context, what string, o options) error {
	r, stop, err := system(ctx, o.cluster, rig.Config{Programs: filepath.Dir(o.aetherctl), Envoy: o.envoy})
	if err != nil {
		return err
	}
	defer stop()
	switch what {
	case "routes", "edits":
		if err := kube.NewRoute(ctx, r, os.Stdout, o.routes, o.edits); err != nil {
			return err
		}
		return kube.Flips(ctx, r, os.Stdout, 20, 200*time.Millisecond)
	case "memory":
		programs, err := o.baselinePrograms(ctx)
		if err != nil {
			return err
		}
		return kube.Memory(ctx, r, os.Stdout, o.sizes(), kube.Revision{Name: o.baseline, Programs: programs})
	case "burst":
		return kube.AtOnce(ctx, r, os.Stdout, atOnce)
	case "meshconfig":
		return kube.MeshConfigs(ctx, r, os.Stdout, simulated, o.edits, kube.Storm{PerSecond: perSecond, Writers: o.writers, Lasts: storm})
	case "fleet":
		return kube.Fleet(ctx, r, os.Stdout, o.proxies, o.outage)
	case "rest":
		return kube.AtRest(ctx, r, os.Stdout, atRest, o.resting)
	}
	return fmt.Errorf("%q is not a Kubernetes benchmark", what)
}

// system attaches to the test cluster in the given directory. If cluster is empty, it starts a
// temporary API server, controller and proxy.
func system(ctx context.Context, cluster string, config rig.Config) (*rig.Rig, func(), error) {
	if cluster != "" {
		r, err := rig.Attach(ctx, cluster)
		if err != nil {
			return nil, nil, err
		}
		return r, r.Close, nil
	}
	dir, err := os.MkdirTemp("", "ab")
	if err != nil {
		return nil, nil, err
	}
	config.Dir = dir
	r, err := rig.Start(ctx, config)
	if err != nil {
		_ = os.RemoveAll(dir)
		return nil, nil, err
	}
	return r, func() { r.Close(); _ = os.RemoveAll(dir) }, nil
}
