package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/build"
)

// withSuiteCRDs calls run while the cluster has the Gateway API release that the suite requires. It then
// restores the release that Aether is built with, which the other tests on the cluster use.
func withSuiteCRDs(ctx context.Context, c cluster.Cluster, run func() error) (err error) {
	var version strings.Builder
	if err := goTool(ctx, &version, "list", "-m", "-f", "{{.Version}}", "sigs.k8s.io/gateway-api"); err != nil {
		return err
	}
	release := strings.TrimSpace(version.String())
	defer func() { err = errors.Join(err, applyCRDs(context.WithoutCancel(ctx), c, consts.BundleVersion)) }()
	if err := applyCRDs(ctx, c, release); err != nil {
		return err
	}
	// The suite reads the features of the class only once.
	detected := `--for=jsonpath={.status.conditions[?(@.type=="SupportedVersion")].message}=Gateway API ` + release
	if _, err := c.Kubectl(ctx, "", "wait", "gatewayclass/coxswain", detected, "--timeout=2m"); err != nil {
		return fmt.Errorf("wait for the features of Gateway API %s: %w", release, err)
	}
	return run()
}

// applyCRDs replaces the Gateway API CRDs with the standard channel of a release.
func applyCRDs(ctx context.Context, c cluster.Cluster, release string) error {
	files, err := build.GatewayAPI(ctx, release, "standard")
	if err != nil {
		return err
	}
	args := []string{"apply", "--server-side", "--force-conflicts"}
	for _, file := range files {
		args = append(args, "--filename="+file)
	}
	if _, err := c.Kubectl(ctx, "", args...); err != nil {
		return fmt.Errorf("apply the CRDs of Gateway API %s: %w", release, err)
	}
	return nil
}
