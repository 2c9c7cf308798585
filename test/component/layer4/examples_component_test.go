//go:build component && long

package layer4_test

import (
	"bufio"
	"context"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aether.io/aether/test/cluster/image"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/wait"
)

// debian holds programs from Debian packages that are unpacked but not installed.
type debian struct {
	files map[string]string // by their path in an installation
	env   []string
}

func unpack(t *testing.T, packages image.Debian) debian {
	t.Helper()
	img, err := packages.Unpack(t.Context(), t.TempDir())
	must.NoError(t, err)
	dirs := map[string]bool{}
	for _, file := range img.Files {
		dirs[filepath.Dir(file)] = true
	}
	return debian{img.Files, []string{"LD_LIBRARY_PATH=" + strings.Join(slices.Sorted(maps.Keys(dirs)), ":")}}
}

func (d debian) command(t *testing.T, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), d.files[program], args...)
	cmd.Args[0], cmd.Env, cmd.Dir, cmd.Stderr = program, d.env, t.TempDir(), t.Output()
	return cmd
}

func background(t *testing.T, cmd *exec.Cmd) {
	t.Helper()
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // killed when the test's context ends
}

// startExample serves an example on free ports. It returns those that replace the Gateway's and the backend's.
func startExample(t *testing.T, name string, listener, backend int) (r rig, port, target int) {
	t.Helper()
	paths, err := filepath.Glob("../../../examples/features/" + name + "/*.yaml")
	must.NoError(t, err)
	port, target = freeport.One(t), freeport.One(t)
	files := map[string]string{}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		must.NoError(t, err)
		files[filepath.Base(path)] = strings.ReplaceAll(string(text), strconv.Itoa(backend), strconv.Itoa(target))
	}
	return start(t, files, port-listener), port, target
}

func TestLongRedisExample(t *testing.T) {
	redis := unpack(t, image.Redis())
	r, port, target := startExample(t, "tcp-route-redis", 6379, 16379)
	background(t, redis.command(t, "/usr/bin/redis-server", "--bind", "127.0.0.1", "--port", strconv.Itoa(target), "--save", ""))
	cli := func(args ...string) *exec.Cmd {
		return redis.command(t, "/usr/bin/redis-cli", append([]string{"-p", strconv.Itoa(port)}, args...)...)
	}
	await := func(want string, args ...string) {
		t.Helper()
		wait.For(t, "Redis answers", func() error {
			if out, _ := cli(args...).Output(); strings.Join(strings.Fields(string(out)), " ") != want { // the output shows a failure
				return fmt.Errorf("redis-cli %v: got %q, want %q", args, out, want)
			}
			return nil
		})
	}
	await("OK", "set", "cart", "apples")
	await("apples", "get", "cart")

	// A subscription outlives a change of the route's backends.
	subscriber := cli("subscribe", "orders")
	messages, err := subscriber.StdoutPipe()
	must.NoError(t, err)
	background(t, subscriber)
	await("orders 1", "pubsub", "numsub", "orders")
	r.apply(t, "route", service("renamed", "TCP", target), route("TCPRoute", "redis", "edge/redis", "renamed"))
	benchmark := redis.command(t, "/usr/bin/redis-benchmark", "-p", strconv.Itoa(port), "-q", "-t", "incr", "-n", "5000", "-c", "20")
	must.NoError(t, benchmark.Run())
	await("5000", "get", "counter:__rand_int__")
	await("1", "publish", "orders", "pears")
	for lines := bufio.NewScanner(messages); lines.Text() != "pears"; {
		if !lines.Scan() {
			t.Fatal("the subscription ended before the message arrived")
		}
	}
}

func TestLongDNSExample(t *testing.T) {
	const program = "/usr/sbin/dnsmasq"
	dnsmasq := unpack(t, image.Debian{Packages: []string{"dnsmasq-base"}, Programs: []string{program}})
	_, port, target := startExample(t, "udp-route-dns", 8053, 18053)
	args := []string{
		"--no-daemon", "--conf-file=", "--no-resolv", "--no-hosts", "--bind-interfaces", "--listen-address=127.0.0.1", fmt.Sprint("--port=", target),
		"--host-record=shop.example.com,192.0.2.7",
	}
	const records = 10 // too large for a datagram, so the resolver repeats the query over TCP
	for i := range records {
		args = append(args, fmt.Sprintf("--txt-record=large.example.com,%0200d", i))
	}
	background(t, dnsmasq.command(t, program, args...))

	var networks []string
	resolver := net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		networks = append(networks, network)
		return new(net.Dialer).DialContext(ctx, network, fmt.Sprint("127.0.0.1:", port))
	}}
	wait.For(t, "the name resolves", func() error {
		networks = nil
		got, err := resolver.LookupNetIP(t.Context(), "ip4", "shop.example.com.")
		if err == nil && fmt.Sprint(got, networks) != "[192.0.2.7] [udp]" {
			return fmt.Errorf("got %v over %v, want 192.0.2.7 over UDP", got, networks)
		}
		return err
	})
	networks = nil
	texts, err := resolver.LookupTXT(t.Context(), "large.example.com.")
	must.NoError(t, err)
	if len(texts) != records || fmt.Sprint(networks) != "[udp tcp]" {
		t.Errorf("got %d records over %v, want %d over UDP and then TCP", len(texts), networks, records)
	}
}
