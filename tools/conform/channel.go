package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"
	"sigs.k8s.io/gateway-api/pkg/features"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
)

// withExperimentalCRDs calls run while the cluster has the experimental channel, which the retry tests need.
// It then restores the standard channel, which the other tests on the cluster use.
func withExperimentalCRDs(ctx context.Context, c cluster.Cluster, run func() error) (err error) {
	defer func() { err = errors.Join(err, applyChannel(context.WithoutCancel(ctx), c, "standard")) }()
	if err := applyChannel(ctx, c, "experimental"); err != nil {
		return err
	}
	// The suite reads the features of the class only once.
	listed := fmt.Sprintf(`--for=jsonpath={.status.supportedFeatures[?(@.name==%q)].name}`, features.SupportHTTPRouteRetry)
	if _, err := c.Kubectl(ctx, "", "wait", "gatewayclass/coxswain", listed, "--timeout=2m"); err != nil {
		return fmt.Errorf("wait for the features of the experimental channel: %w", err)
	}
	return run()
}

// applyChannel replaces the Gateway API CRDs. It omits the kinds that only the experimental channel has.
func applyChannel(ctx context.Context, c cluster.Cluster, channel string) error {
	files, err := build.GatewayAPI(ctx, consts.BundleVersion, channel)
	if err != nil {
		return err
	}
	args := []string{"apply", "--server-side", "--force-conflicts"}
	for _, file := range files {
		if strings.HasPrefix(filepath.Base(file), gatewayv1.GroupName+"_") {
			args = append(args, "--filename="+file)
		}
	}
	if _, err := c.Kubectl(ctx, "", args...); err != nil {
		return fmt.Errorf("apply the %s CRDs: %w", channel, err)
	}
	return nil
}
