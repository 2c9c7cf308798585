package rotation

import (
	"cmp"
	"fmt"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"aether.io/aether/internal/identity/ca"
)

func (r *Rotator) register(to prometheus.Registerer) error {
	var err error
	gauge := func(name, help string, labels prometheus.Labels, value func() float64) {
		opts := prometheus.GaugeOpts{Name: "coxswain_discovery_ca_" + name, Help: help, ConstLabels: labels}
		err = cmp.Or(err, to.Register(prometheus.NewGaugeFunc(opts, value)))
	}
	for _, step := range ca.Steps() {
		gauge("rotation_step", "1 for the current step of the CA rotation, otherwise 0.", prometheus.Labels{"step": string(step)}, func() float64 {
			return oneIf(cmp.Or(r.c.CA.Rotation().Step, ca.StepIdle) == step)
		})
	}
	gauge("rotation_step_seconds", "Seconds since the current step of the CA rotation started; 0 when idle.", nil, func() float64 {
		if state := r.c.CA.Rotation(); len(state.Previous) > 0 {
			return max(0, time.Since(state.Since).Seconds())
		}
		return 0
	})
	gauge("error", "1 if the CA is unusable or expired, or cannot be published or rotated, otherwise 0.", nil, func() float64 {
		return oneIf(r.fault() != nil)
	})
	if err != nil {
		return fmt.Errorf("register CA rotation metrics: %w", err)
	}
	return nil
}

func oneIf(condition bool) float64 {
	if condition {
		return 1
	}
	return 0
}
