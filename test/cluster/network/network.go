// Package network creates the test cluster's network: a bridge on the host, and a veth pair into each
// node's network namespace. It changes only the bridge and the routes through it. Remove deletes them;
// the rest disappears with the nodes' namespaces.
//
// All addresses are in 198.18.0.0/15 and 2001:2::/48, which RFC 2544 and RFC 5180 reserve for testing.
package network

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strconv"
	"strings"
)

// Bridge is the bridge's name. Each veth replaces the 0 with its node's number.
const Bridge = "aether-test0"

// MaxNodes is the maximum number of nodes.
const MaxNodes = 9

// ErrInUse means that another cluster owns the bridge.
var ErrInUse = errors.New("the network is in use by another cluster")

// Node is a node number, starting at 1.
type Node int

// Name is the node's name.
func (n Node) Name() string { return "node-" + strconv.Itoa(int(n)) }

func (n Node) veth() string { return strings.TrimSuffix(Bridge, "0") + strconv.Itoa(int(n)) }

// mac is the same in each run of a node, so that the ARP entries of the other nodes stay valid.
func (n Node) mac() string { return fmt.Sprintf("02:ae:00:00:01:%02x", int(n)) }

// links maps interface names to their aliases. It does not read /sys, which may show a different
// network namespace.
func links(ctx context.Context) (map[string]string, error) {
	out, err := exec.CommandContext(ctx, "ip", "-json", "link").Output()
	if err != nil {
		return nil, fmt.Errorf("ip link: %w", err)
	}
	var list []struct {
		Name  string `json:"ifname"`
		Alias string `json:"ifalias"`
	}
	if err := json.Unmarshal(out, &list); err != nil {
		return nil, fmt.Errorf("ip link: %w", err)
	}
	aliases := make(map[string]string, len(list))
	for _, l := range list {
		aliases[l.Name] = l.Alias
	}
	return aliases, nil
}

// Owner returns the owner that was passed to Create, or "" if the bridge is missing or unowned.
func Owner(ctx context.Context) (string, error) {
	there, err := links(ctx)
	return there[Bridge], err
}

// Create creates or repairs the bridge for owner. It routes cluster IPs and LoadBalancer addresses
// through the first node, whose kube-proxy handles every Service.
func Create(ctx context.Context, owner string, families ...Family) error {
	there, err := links(ctx)
	if err != nil {
		return err
	}
	now, exists := there[Bridge]
	if now != owner && now != "" {
		return fmt.Errorf("%w in %s", ErrInUse, now)
	}
	if !exists {
		if err := run(ctx, "ip", "link", "add", Bridge, "type", "bridge"); err != nil {
			return err
		}
	}
	if err := allowBridge(ctx); err != nil {
		return err
	}
	commands := [][]string{{"link", "set", Bridge, "alias", owner}, {"link", "set", Bridge, "up"}}
	for _, f := range families {
		commands = append(commands, f.assign(f.Host, Bridge), f.route(f.Services, 1, Bridge))
	}
	if slices.Contains(families, IPv4) {
		commands = append(commands, IPv4.route(Pool, 1, Bridge))
	}
	return ip(ctx, commands)
}

// Attach connects the network namespace of process pid to the bridge as node n, with routes to the
// pods of every possible node. It replaces any veth from the node's previous run.
func (n Node) Attach(ctx context.Context, pid int, families ...Family) error {
	var routes [][]string
	for _, f := range families {
		for other := Node(1); other <= MaxNodes; other++ {
			if other != n {
				routes = append(routes, f.route(f.NodePods(other), other, "eth0"))
			}
		}
	}
	return n.attach(ctx, pid, families, routes)
}

// AttachUnderlay is like Attach for IPv4, but leaves the routes to other nodes' pods to an overlay network.
// It also adds FirstAddress to the loopback interface, so the node's first address is not its node IP.
func (n Node) AttachUnderlay(ctx context.Context, pid int) error {
	return n.attach(ctx, pid, []Family{IPv4}, [][]string{{"address", "add", n.FirstAddress().String(), "dev", "lo", "scope", "global"}})
}

// attach connects the node, and then runs ip in its namespace with each entry of extra.
func (n Node) attach(ctx context.Context, pid int, families []Family, extra [][]string) error {
	_ = run(ctx, "ip", "link", "delete", n.veth()) // may not exist
	outside := [][]string{
		{"link", "add", n.veth(), "type", "veth", "peer", "name", "eth0", "address", n.mac(), "netns", strconv.Itoa(pid)},
		{"link", "set", n.veth(), "master", Bridge, "up"},
	}
	inside := [][]string{
		{"link", "set", "lo", "up"},
		{"link", "set", "eth0", "up"},
		// kube-proxy translates known LoadBalancer addresses before routing. Reject the others, or
		// conntrack would keep an early connection untranslated after the Service appears.
		{"route", "add", "unreachable", Pool.String()},
	}
	for _, f := range families {
		outside = append(outside, f.route(f.NodePods(n), n, Bridge))
		inside = append(inside, f.assign(f.NodeAddress(n), "eth0"), []string{"route", "add", "default", "via", f.Host.String()})
	}
	if err := ip(ctx, outside); err != nil {
		return err
	}
	for _, args := range slices.Concat(inside, extra) {
		if err := run(ctx, "nsenter", append([]string{"--net", "--target", strconv.Itoa(pid), "ip"}, args...)...); err != nil {
			return err
		}
	}
	if !slices.Contains(families, IPv6) {
		return nil
	}
	// The CNI plugin enables forwarding with a node's first pod, but a node without pods also forwards to Services.
	return run(ctx, "nsenter", "--net", "--target", strconv.Itoa(pid), "sysctl", "-w", "net.ipv6.conf.all.forwarding=1")
}

// Remove deletes the bridge and the veths if they belong to owner.
func Remove(ctx context.Context, owner string) error {
	there, err := links(ctx)
	if now, exists := there[Bridge]; err != nil || !exists || now != owner {
		return err
	}
	for n := Node(1); n <= MaxNodes; n++ {
		if _, exists := there[n.veth()]; exists {
			_ = run(ctx, "ip", "link", "delete", n.veth()) // may already be gone with its peer
		}
	}
	removeBridgeRule(ctx)
	return run(ctx, "ip", "link", "delete", Bridge)
}

func ip(ctx context.Context, commands [][]string) error {
	for _, args := range commands {
		if err := run(ctx, "ip", args...); err != nil {
			return err
		}
	}
	return nil
}

func run(ctx context.Context, name string, args ...string) error {
	out, err := exec.CommandContext(ctx, name, args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}
