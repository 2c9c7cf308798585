// Package install installs or upgrades a build of Aether on the current kubectl context, for "make install".
// It builds nothing. It runs the user's kubectl, Helm and kind, so their credentials and plugins apply.
package install

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
)

// Config configures an installation.
type Config struct {
	Root    string        // source tree
	Values  string        // optional file of Helm values
	Timeout time.Duration // limits each wait for the cluster
	Out     io.Writer     // receives progress messages
}

// Cluster is the cluster of one kubectl context. Every command names that context, because the user may
// select another during the build.
type Cluster struct {
	config  Config
	context string
	version string // of the API server
	nodes   []node
}

// node is a subset of a Node. The Kubernetes API packages would take a minute to compile before the first message.
type node struct {
	Metadata struct{ Name string }
	Spec     struct{ ProviderID string }
	Status   struct {
		NodeInfo struct{ OperatingSystem, Architecture string }
	}
}

// Connect prints the current context and its server, checks the tools, and reads the cluster's version and nodes.
func Connect(ctx context.Context, config Config) (*Cluster, error) {
	if config.Timeout <= 0 {
		return nil, fmt.Errorf("TIMEOUT %s is not positive", config.Timeout)
	}
	const fields = `--output=jsonpath={.current-context}{"\n"}{.clusters[0].cluster.server}`
	current, err := output(command(ctx, "kubectl", "config", "view", "--minify", fields))
	if err != nil {
		return nil, fmt.Errorf("find the current kubectl context: %w", err)
	}
	name, server, _ := strings.Cut(current, "\n")
	c := &Cluster{config: config, context: name}
	fmt.Fprintf(config.Out, "installing Aether on context %s (%s)\n", name, server)
	if err := c.checkHelm(ctx); err != nil {
		return nil, err
	}
	info, err := decode[struct{ GitVersion string }](c.kubectl(ctx, "get", "--raw=/version", "--request-timeout=30s"))
	if err != nil {
		return nil, fmt.Errorf("reach the cluster of context %s: %w", name, err)
	}
	nodes, err := decode[struct{ Items []node }](c.kubectl(ctx, "get", "nodes", "--output=json"))
	if err != nil {
		return nil, fmt.Errorf("list the nodes: %w", err)
	}
	c.version, c.nodes = info.GitVersion, nodes.Items
	return c, nil
}

// HasLinuxNode reports whether a Linux node has the platform, such as linux/arm64.
func (c *Cluster) HasLinuxNode(platform string) bool {
	return slices.ContainsFunc(c.nodes, func(n node) bool {
		return n.Status.NodeInfo.OperatingSystem == "linux" && "linux/"+n.Status.NodeInfo.Architecture == platform
	})
}
