package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"slices"

	"aether.io/aether/internal/process/atomicfile"
	"aether.io/aether/test/cluster/network"
)

// Profile selects the container runtime and the pod network of a cluster.
type Profile string

const (
	// Default uses Debian's containerd, the ptp plugin and kube-proxy in nftables mode.
	Default Profile = ""
	// Production uses containerd 2, flannel, kube-proxy in iptables mode and a NetworkPolicy controller.
	// It supports one IPv4 cluster. See node.Production.
	Production Profile = "production"
)

// ParseProfile returns the profile with the name.
func ParseProfile(name string) (Profile, error) {
	if p := Profile(name); p == Default || p == Production {
		return p, nil
	}
	return Default, fmt.Errorf("unknown profile %q: want %q or none", name, Production)
}

const profileFile = "profile"

// Profile returns the profile that the cluster was created with.
func (c Cluster) Profile() (Profile, error) {
	name, err := os.ReadFile(c.path(profileFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Default, err
	}
	return ParseProfile(string(name))
}

// recordProfile saves the profile of a new cluster, and rejects another profile for an existing one.
func (u *up) recordProfile(context.Context) error {
	wanted := u.Config.Profile
	if wanted == Production && (u.Beside != "" || !slices.Equal(u.Families, []network.Family{network.IPv4})) {
		return fmt.Errorf("the %s profile supports only one IPv4 cluster", wanted)
	}
	if len(u.nodes()) == 0 {
		return atomicfile.Write(u.path(profileFile), []byte(wanted), 0o600)
	}
	current, err := u.Cluster.Profile()
	if err == nil && current != wanted {
		err = fmt.Errorf("the cluster has PROFILE=%s: use that value, or run `make cluster-down` first", current)
	}
	return err
}

// loadModules loads br_netfilter for the production profile, because the kernel does not load it on demand. Without
// it, packets between the pods of a bridge bypass kube-proxy and NetworkPolicies.
func (u *up) loadModules(ctx context.Context) error {
	_, err := os.Stat("/proc/sys/net/bridge")
	if loaded := err == nil; loaded || u.Config.Profile != Production {
		return nil
	}
	if _, err := output(exec.CommandContext(ctx, "modprobe", "br_netfilter")); err != nil {
		return fmt.Errorf("the %s profile needs the module br_netfilter on the host: %w", Production, err)
	}
	return nil
}

// attach returns the function that connects a starting node to the network.
func (p Profile) attach(ctx context.Context, n network.Node, families ...network.Family) func(pid int) error {
	if p == Production {
		return func(pid int) error { return n.AttachUnderlay(ctx, pid) }
	}
	return func(pid int) error { return n.Attach(ctx, pid, families...) }
}
