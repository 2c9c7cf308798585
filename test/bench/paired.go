package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"aether.io/aether/test/bench/kube"
	"aether.io/aether/test/bench/rig"
)

// paired compares route propagation on Kubernetes between the baseline revision and this tree. Only this
// tree has the mesh enabled and policies present.
func paired(ctx context.Context, o options) error {
	programs, err := o.baselinePrograms(ctx)
	if err != nil {
		return err
	}
	baseline, stopBaseline, err := newContender(ctx, rig.Config{Programs: programs, Envoy: o.envoy, Bind: "127.0.0.2"}, o)
	if err != nil {
		return fmt.Errorf("start %s: %w", o.baseline, err)
	}
	defer stopBaseline()
	current, stopCurrent, err := newContender(ctx, rig.Config{Programs: filepath.Dir(o.aetherctl), Envoy: o.envoy, Bind: "127.0.0.3", Mesh: true}, o)
	if err != nil {
		return fmt.Errorf("start this tree: %w", err)
	}
	defer stopCurrent()
	fmt.Printf("routes: new route to first 200 on Kubernetes, %d existing routes, %d rounds of %d new routes; this tree has the mesh and policies\n",
		o.routes, o.rounds, o.edits)
	fmt.Printf("  %-12s %10s %10s %7s\n", "", o.baseline, "this tree", "ratio")
	return alternate(ctx, [2]*kube.Propagation{baseline, current}, o)
}

// alternate adds one route at a time in the order AB, BA, AB and so on, because the host's speed changes
// within seconds. The spread of the per-round ratios shows the remaining noise.
func alternate(ctx context.Context, contenders [2]*kube.Propagation, o options) error {
	var took [2][]time.Duration
	row := func(label string, from int, of func(sample) time.Duration) {
		a, b := of(sample{took: slices.Sorted(slices.Values(took[0][from:]))}), of(sample{took: slices.Sorted(slices.Values(took[1][from:]))})
		fmt.Printf("  %-12s %10s %10s %7.2f\n", label, round(a), round(b), float64(b)/float64(a))
	}
	median := func(s sample) time.Duration { return s.quantile(0.5) }
	for r := range o.rounds {
		for n := range o.edits {
			for _, i := range []int{n % 2, 1 - n%2} {
				t, err := contenders[i].AddRoute(ctx)
				if err != nil {
					return err
				}
				took[i] = append(took[i], t.First.Sub(t.Created))
			}
		}
		row(fmt.Sprintf("round %d p50", r+1), r*o.edits, median)
	}
	row("overall p50", 0, median)
	row("overall p90", 0, func(s sample) time.Duration { return s.quantile(0.9) })
	row("overall mean", 0, sample.mean)
	return errors.Join(contenders[0].Finish(ctx), contenders[1].Finish(ctx))
}

// newContender uses one API server for all rounds, because creating the existing routes is
// slow.
func newContender(ctx context.Context, config rig.Config, o options) (p *kube.Propagation, stop func(), err error) {
	r, stop, err := system(ctx, "", config)
	if err != nil {
		return nil, nil, err
	}
	p, err = kube.NewPropagation(ctx, r, o.routes)
	if err == nil && config.Mesh {
		err = kube.AddMeshAndPolicies(ctx, r, o.routes)
	}
	if err != nil {
		stop()
		return nil, nil, err
	}
	return p, stop, nil
}
