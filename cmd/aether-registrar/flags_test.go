package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func parse(args ...string) (*flags, error) {
	f, cmd := &flags{}, &cobra.Command{}
	f.register(cmd)
	required := []string{
		"--pod-name=registrar-1", "--discovery-endpoint=https://controller:50051",
		"--discovery-bootstrap-endpoint=https://controller:50052", "--discovery-server-id=spiffe://cluster.local/ns/release/sa/aether-controller",
	}
	if err := cmd.ParseFlags(append(required, args...)); err != nil {
		return nil, err
	}
	err := f.complete()
	return f, err
}

func TestValidFlags(t *testing.T) {
	f, err := parse("--spire-enabled", "--spire-trust-domain=example.org", "--watch-namespaces=shop,bank,shop",
		"--metrics-bind-address=:9090", "--metrics-enabled=false")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := f.watched(), []string{"bank", "release", "shop"}; !slices.Equal(got, want) {
		t.Errorf("watches %v, want %v", got, want)
	}
	if f.config.MetricsAddress != "" {
		t.Errorf("disabled metrics are served on %s", f.config.MetricsAddress)
	}
}

func TestErrorNamesTheInvalidFlag(t *testing.T) {
	for _, arg := range []string{
		"--registry-backend=consul", "--etcd-endpoints=https://etcd:2379", "--grpc-address=8443", "--sync-interval=0", "--cluster-name=", "--mesh-domain=Aether_", "--inspect-port=0",
		"--watch-namespaces=a.b", "--metrics-bind-address=x", "--health-probe-bind-address=x", "--otlp-endpoint=collector",
		"--discovery-trust-domain=spiffe://x", "--discovery-server-id=spiffe://cluster.local/controller", "--spire-enabled",
	} {
		name, _, _ := strings.Cut(arg, "=")
		if _, err := parse(arg); err == nil || !strings.HasPrefix(err.Error(), name) {
			t.Errorf("%s: got %v", arg, err)
		}
	}
}

func TestEtcdFlags(t *testing.T) {
	const valid = "--etcd-endpoints=https://etcd-0:2379,https://[2001:db8::1]:2379"
	for args, want := range map[string]string{
		valid:                                   "",
		"":                                      "--etcd-endpoints: at least one",
		"--etcd-endpoints=http://etcd:2379":     "--etcd-endpoints: ",
		"--etcd-endpoints=etcd:2379":            "--etcd-endpoints: ",
		"--etcd-endpoints=https://etcd":         "--etcd-endpoints: ",
		"--etcd-endpoints=https://etcd:2379/v3": "--etcd-endpoints: ",
		"--etcd-endpoints=https://me:pw@etcd:2379": "--etcd-endpoints: ",
		valid + " --cluster-name=east/services":    "--cluster-name: ",
	} {
		_, err := parse(append(strings.Fields(args), "--registry-backend=etcd")...)
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}
