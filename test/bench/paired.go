package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"aether.io/aether/test/bench/kube"
	"aether.io/aether/test/bench/rig"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/instance"
)

// contender returns the samples of one round on one revision.
type contender func() ([]time.Duration, error)

// paired compares the route propagation of the baseline revision with that of this tree.
func paired(ctx context.Context, name string, o options) error {
	start := standaloneContender
	switch {
	case o.cluster != "":
		return errors.New("-baseline cannot be combined with -cluster")
	case name == "routes":
		start = kubernetesContender
	case name != "standalone":
		return errors.New("-baseline supports only the standalone, routes and policy benchmarks")
	}
	dir, err := build.Revision(ctx, ".", o.baseline, os.Stderr)
	if err != nil {
		return err
	}
	baseline, stopBaseline, err := start(ctx, rig.Config{Programs: filepath.Join(dir, "bin"), Envoy: o.envoy, Bind: "127.0.0.2"}, o)
	if err != nil {
		return fmt.Errorf("start %s: %w", o.baseline, err)
	}
	defer stopBaseline()
	current, stopCurrent, err := start(ctx, rig.Config{Programs: filepath.Dir(o.aetherctl), Envoy: o.envoy, Bind: "127.0.0.3"}, o)
	if err != nil {
		return fmt.Errorf("start this tree: %w", err)
	}
	defer stopCurrent()
	fmt.Printf("%s: new route to first 200, %d existing routes, %d rounds of %d new routes\n", name, o.routes, o.rounds, o.edits)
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

// standaloneContender starts a new standalone instance for each round.
func standaloneContender(ctx context.Context, config rig.Config, o options) (c contender, stop func(), err error) {
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return nil, nil, err
	}
	return func() ([]time.Duration, error) {
		s, err := wholePath(ctx, filepath.Join(config.Programs, "aetherctl"), config.Envoy, backend.Port, o.routes, o.edits)
		return s.took, errors.Join(err, s.checkCodes())
	}, backend.Close, nil
}

// kubernetesContender uses one API server for all rounds, because creating the existing routes is
// slow. It stays idle during the other contender's rounds.
func kubernetesContender(ctx context.Context, config rig.Config, o options) (c contender, stop func(), err error) {
	r, stop, err := system(ctx, "", config)
	if err != nil {
		return nil, nil, err
	}
	p, err := kube.NewPropagation(ctx, r, o.routes)
	if err != nil {
		stop()
		return nil, nil, err
	}
	return func() ([]time.Duration, error) {
		result, err := p.AddRoutes(ctx, o.edits)
		return result.FirstResponse, err
	}, stop, nil
}
