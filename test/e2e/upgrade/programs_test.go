//go:build cluster

package upgrade_test

import (
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"strings"

	"aether.io/aether/test/cluster/release"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/pods"
)

// programOf maps the component label of a pod to its program.
var programOf = map[string]string{
	"controller": "aether-controller", "shared-proxy": "aether-proxy", "dedicated-proxy": "aether-proxy",
	"agent": "aether-agent", "registrar": "aether-registrar",
}

// aetherPods returns the component of each of Aether's pods, by namespace/name.
func (c testCluster) aetherPods() map[string]string {
	c.t.Helper()
	components := map[string]string{}
	for line := range strings.Lines(c.kubectl("get", "pods", "--all-namespaces", "--selector=app.kubernetes.io/name=aether",
		"--output=jsonpath="+each(`{.metadata.labels.app\.kubernetes\.io/component}`))) {
		pod, component, _ := strings.Cut(strings.TrimSpace(line), " ")
		components[pod] = component
	}
	return components
}

// awaitGone waits until none of the pods exists.
func (c testCluster) awaitGone(old map[string]string) {
	c.t.Helper()
	c.await("the pods of the release are replaced", func() error {
		for pod := range c.aetherPods() {
			if old[pod] != "" {
				return fmt.Errorf("%s is still running", pod)
			}
		}
		return nil
	})
}

// checkPrograms checks that each component has pods, and that the processes in all of Aether's pods run
// the binaries of r. It returns the pods.
func (c testCluster) checkPrograms(r release.Release, components ...string) map[string]string {
	c.t.Helper()
	running, want := c.aetherPods(), map[string]string{}
	for pod, component := range running {
		program := programOf[component]
		if want[component] == "" {
			want[component] = c.digest(filepath.Join(r.Programs, program))
		}
		namespace, name, _ := strings.Cut(pod, "/")
		if pid := pods.In(c.t, r, namespace).Process(namespace, name, program); c.digest(fmt.Sprintf("/proc/%d/exe", pid)) != want[component] {
			c.t.Errorf("pod %s does not run the %s in %s", pod, program, r.Programs)
		}
	}
	for _, component := range components {
		if want[component] == "" {
			c.t.Errorf("there is no %s pod: %v", component, running)
		}
	}
	return running
}

// digest is a cheap checksum, because one check reads a gigabyte while the traffic keeps the CPUs busy.
func (c testCluster) digest(path string) string {
	c.t.Helper()
	f := must.Get(os.Open(path))(c.t)
	defer f.Close()
	h := crc32.NewIEEE()
	must.Get(io.Copy(h, f))(c.t)
	return string(h.Sum(nil))
}
