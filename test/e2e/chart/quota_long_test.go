//go:build cluster && long

package chart_test

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/routing/meshquota"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/release"
)

// createWideService creates a Service with 1,000 ports, and an EndpointSlice with 100 of them.
func (s seedRig) createWideService(namespace, name string) (size int) {
	s.Helper()
	const ports, slicePorts, endpoints = 1000, 100, 50
	list := func(format string, n int) string {
		var items []string
		for i := 1; i <= n; i++ {
			items = append(items, fmt.Sprintf(format, i))
		}
		return "[" + strings.Join(items, ",") + "]"
	}
	const port = "{name: p%d, port: %[1]d}"
	s.kubectl(fmt.Sprintf(`---
{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {ports: %s}}
---
{apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: %[1]s}, addressType: IPv4, ports: %[3]s, endpoints: %s}`,
		name, list(port, ports), list(port, slicePorts), list("{addresses: [192.0.2.%d]}", endpoints)), "create", "--namespace", namespace, "-f", "-")
	return ports*meshquota.PortSize + slicePorts*endpoints*meshquota.EndpointSize
}

func TestLongUpgradeStopsBeforeTheQuotaTakesServicesOutOfTheMesh(t *testing.T) {
	s := newSeedRig(t)
	// The limit makes the default quota 96 MiB, which fits one wide Service.
	const values = "--set=mesh.enabled=true,mesh.agent.envoy.resources.limits.memory=256Mi"
	s.helm("install", release.Name, s.releasedChart(build.FirstMeshRelease()), values)
	upgrade := []string{"upgrade", release.Name, s.chart, values}
	s.kubectl("", "create", "namespace", "shop")
	s.kubectl("", "create", "namespace", "unmanaged")
	s.kubectl("", "label", "namespace", "shop", "aether.io/managed=true")
	s.createWideService("unmanaged", "one")
	s.createWideService("unmanaged", "two")
	size := s.createWideService("shop", "one")
	s.helm(append(upgrade, "--dry-run=server")...)

	size += s.createWideService("shop", "two")
	want := fmt.Sprintf("mesh.memoryPerNamespace: the Services of namespace shop need about %dMi on each node, so the default quota of 96Mi", size>>20)
	if out, err := helm(t, append(upgrade, "--namespace", release.Namespace)...); err == nil || !strings.Contains(out, want) {
		t.Fatalf("%v, %s\nwant %s", err, out, want)
	}
	s.helm(append(upgrade, "--set=mesh.memoryPerNamespace=200Mi")...)
	s.helm(upgrade...) // the check applies only to versions without the quota
}
