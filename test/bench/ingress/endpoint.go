package ingress

import (
	"context"
	"errors"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"aether.io/aether/internal/process/run"
)

// endpointPause separates two endpoint changes. The slowest change may miss this much of a delay.
const endpointPause = 25 * time.Millisecond

// changeEndpointsDuring keeps changing the endpoint of an existing host while work runs, and until Envoy has removed
// the listeners that work replaced. It returns the time that the slowest change needed.
func (s *Server) changeEndpointsDuring(ctx context.Context, work func() error) (slowest time.Duration, err error) {
	c, err := s.connect(ctx, s.existing, s.existing.OwnCertificate())
	if err != nil {
		return 0, fmt.Errorf("open a connection to %s: %w", s.existing.Name, err)
	}
	defer c.close()
	done := make(chan error, 1)
	go func() {
		err := work()
		done <- errors.Join(err, run.Sleep(ctx, 2*drainTime))
	}()
	for {
		select {
		case err := <-done:
			return slowest, err
		case <-time.After(endpointPause):
		}
		took, err := s.changeEndpoint(ctx, c)
		if err != nil {
			return 0, errors.Join(fmt.Errorf("change the endpoint of %s: %w", s.existing.Name, err), <-done)
		}
		slowest = max(slowest, took)
	}
}

// changeEndpoint points the existing host's EndpointSlice to the other backend, and returns the time until that
// backend answers on c. Every request meanwhile must succeed.
func (s *Server) changeEndpoint(ctx context.Context, c *connection) (time.Duration, error) {
	s.backend, s.otherBackend = s.otherBackend, s.backend
	patch := fmt.Appendf(nil, `{"ports":[{"name":"http","port":%d}]}`, s.backend.Port)
	client := s.rig.API.Discovery.EndpointSlices(s.existing.namespace)
	began := time.Now()
	if _, err := client.Patch(ctx, serviceName, types.MergePatchType, patch, metav1.PatchOptions{}); err != nil {
		return 0, err
	}
	for {
		if err := c.get(); err != nil {
			return 0, err
		}
		if c.body == s.backend.Body {
			return time.Since(began), nil
		}
		if err := pause(ctx, began); err != nil {
			return 0, err
		}
	}
}
