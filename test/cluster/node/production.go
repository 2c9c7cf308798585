package node

import (
	"path/filepath"

	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/cluster/machine"
	"aether.io/aether/test/cluster/pki"
	"aether.io/aether/test/cluster/supervise"
)

// Production holds the programs of a node that resembles a production node. Such a node runs containerd 2,
// flannel with VXLAN, a NetworkPolicy controller and kube-proxy in iptables mode. Its CNI configuration is
// rewritten at each boot.
type Production struct {
	build.Production
	RoutedPlugin string // path of the command test/cluster/routed
}

// Routed reports whether a production node connects its pods with the routed plugin instead of a bridge.
func (c Config) Routed() bool { return c.Node%2 == 0 }

// configureProduction adds the programs of the pod network to spec.
func (c Config) configureProduction(spec *machine.Spec, v values) error {
	kubeconfig, netConf := c.conf("pod-network.kubeconfig"), c.conf("flannel.json")
	subject := pki.Subject{CommonName: "pod-network", Organizations: []string{"system:masters"}}
	err := c.Authority.Kubeconfig(kubeconfig, subject.CommonName, c.Server, subject)
	if err != nil {
		return err
	}
	if spec.Files[netConf], err = render("flannel.json", v); err != nil {
		return err
	}
	spec.Rewritten = []string{c.Machine.Overlay(Conflist)}
	spec.Commands = append(spec.Commands,
		supervise.Command{Name: "flannel", Env: []string{"PATH=" + systemPath, "NODE_NAME=" + c.Name()}, Args: []string{c.Production.Flannel, kubeconfig, netConf, "eth0"}},
		supervise.Command{Name: "netpol", Env: []string{"PATH=" + systemPath}, Args: []string{c.Production.Netpol, kubeconfig, c.Name(), c.Families[0].Services.String()}},
	)
	return nil
}

// runtime describes a node's containerd and its CNI configuration.
type runtime struct {
	program          string
	path             string   // the value of PATH, in which containerd finds its shim
	config, conflist string   // names of templates
	plugins          []string // paths of CNI plugins
}

func (c Config) runtime() runtime {
	loopback, ipam := filepath.Join(pluginDir, "loopback"), filepath.Join(pluginDir, "host-local")
	if c.Production == nil {
		return runtime{
			program: "containerd", path: systemPath, config: "containerd.toml", conflist: "pods.conflist",
			plugins: []string{loopback, ipam, filepath.Join(pluginDir, "ptp"), filepath.Join(pluginDir, "portmap")},
		}
	}
	return runtime{
		program: c.Production.Containerd, path: filepath.Dir(c.Production.Shim) + ":" + systemPath, config: "containerd2.toml", conflist: "production.conflist",
		plugins: []string{loopback, ipam, filepath.Join(pluginDir, "bridge"), c.Production.RoutedPlugin},
	}
}
