package main

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"aether.io/aether/test/bench/kube"
	"aether.io/aether/test/bench/rig"
)

// contender returns the samples of one round on one revision.
type contender func() ([]time.Duration, error)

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
	return alternate([2]contender{baseline, current}, o.rounds)
}

// alternate runs the contenders in the order AB, BA, AB and so on, so that drift in the host's
// speed affects both equally. The spread of the per-round ratios shows the noise.
func alternate(contenders [2]contender, rounds int) error {
	row := func(label string, a, b time.Duration) {
		fmt.Printf("  %-12s %10s %10s %7.2f\n", label, round(a), round(b), float64(b)/float64(a))
	}
	var total [2]sample
	for n := range rounds {
		var median [2]time.Duration
		for _, i := range []int{n % 2, 1 - n%2} {
			took, err := contenders[i]()
			if err != nil {
				return err
			}
			slices.Sort(took)
			median[i] = sample{took: took}.quantile(0.5)
			total[i].took = append(total[i].took, took...)
			slices.Sort(total[i].took)
		}
		row(fmt.Sprintf("round %d p50", n+1), median[0], median[1])
	}
	row("overall p50", total[0].quantile(0.5), total[1].quantile(0.5))
	row("overall p90", total[0].quantile(0.9), total[1].quantile(0.9))
	row("overall mean", total[0].mean(), total[1].mean())
	return nil
}

// newContender uses one API server for all rounds, because creating the existing routes is
// slow. It stays idle during the other contender's rounds.
func newContender(ctx context.Context, config rig.Config, o options) (c contender, stop func(), err error) {
	r, stop, err := system(ctx, "", config)
	if err != nil {
		return nil, nil, err
	}
	p, err := kube.NewPropagation(ctx, r, o.routes)
	if err == nil && config.Mesh {
		err = kube.AddMeshAndPolicies(ctx, r, o.routes)
	}
	if err != nil {
		stop()
		return nil, nil, err
	}
	return func() ([]time.Duration, error) {
		result, err := p.AddRoutes(ctx, o.edits)
		return result.FirstResponse, err
	}, stop, nil
}
