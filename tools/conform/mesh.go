package main

import (
	"context"
	"errors"

	"aether.io/aether/internal/routing"
	"aether.io/aether/test/cluster"
	"aether.io/aether/test/cluster/release"
)

// meshFeatures returns the features that Aether claims for the mesh.
func meshFeatures() (names []string) {
	for _, f := range routing.MeshFeatures() {
		names = append(names, string(f))
	}
	return names
}

// requireMesh verifies that the cluster has the mesh and a second node.
func requireMesh(ctx context.Context, c cluster.Cluster) error {
	installed, err := release.Release{Config: release.Config{Cluster: c}}.MeshInstalled(ctx)
	if err != nil {
		return err
	}
	second, err := c.Kubectl(ctx, "", "get", "node/node-2", "--ignore-not-found", "--output=name")
	if err == nil && (!installed || second == "") {
		return errors.New("the suite needs the mesh on two nodes: run make without MESH=0 and NODES=1")
	}
	return err
}
