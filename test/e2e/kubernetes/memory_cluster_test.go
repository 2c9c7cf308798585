//go:build cluster

package kubernetes_test

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"sigs.k8s.io/gateway-api/pkg/consts"

	"aether.io/aether/test/cluster/apiserver"
	"aether.io/aether/test/cluster/build"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/must"
	"aether.io/aether/test/framework/programs"
	"aether.io/aether/test/framework/wait"
)

var (
	unrelatedObjects   = flag.Int("objects", 1200, "number of objects that share the 300 MB of BenchmarkUnrelatedObjects")
	baselineController = flag.String("baseline-controller", "", "another controller binary for BenchmarkUnrelatedObjects to start")
)

// BenchmarkUnrelatedObjects reports the controller's peak RSS in an empty cluster, and with 300 MB of
// unrelated ConfigMaps and Secrets at startup and after a relist. Run it with -benchtime=1x.
func BenchmarkUnrelatedObjects(b *testing.B) {
	rigs.Add(1) // makes TestMain remove the programs
	program := programs.Path(b, controllerProgram)
	for name, start := range map[string]func(testing.TB) *apiserver.Server{"List": apiserver.StartOldest, "WatchList": apiserver.Start} {
		b.Run(name, func(b *testing.B) {
			server := start(b)
			kubectl := func(args ...string) { must.Get(server.Kubectl(b.Context(), "", args...))(b) }
			for _, file := range append(must.Get(build.GatewayAPI(b.Context(), consts.BundleVersion, "standard"))(b), "../../../charts/crds/templates") {
				if !strings.Contains(file, "tlsroutes") { // Kubernetes 1.30 rejects it
					kubectl("apply", "--server-side", "-f", file)
				}
			}
			kubectl("create", "namespace", namespace)
			measure := func(stage string) *measured {
				analyze := analyzeCluster(b, server)
				must.Get(analyze.Output())(b)
				// An upper bound: Linux includes the peak of the parent process.
				b.ReportMetric(float64(analyze.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024, "analyze-"+stage+"-MiB")
				if *baselineController != "" {
					terminate(startMeasured(b, server, *baselineController, "baseline-"+stage).cmd)
				}
				return startMeasured(b, server, program, stage)
			}
			terminate(measure("empty").cmd)
			createUnrelated(b, server)
			c := measure("start")

			// A restarted API server cannot resume watches from before its latest write.
			_ = c.cmd.Process.Signal(syscall.SIGSTOP)
			kubectl("create", "namespace", "later")
			must.NoError(b, server.Stop(apiserver.APIServer))
			must.NoError(b, server.StartAll())
			must.NoError(b, server.Ready(b.Context()))
			_ = c.cmd.Process.Signal(syscall.SIGCONT)
			c.report(b, "relist", `(?s)lists_total{kind="ConfigMap"} [2-9].*lists_total{kind="Secret"} [2-9]`)
			b.ReportMetric(0, "ns/op")
		})
	}
}

// createUnrelated spreads the data evenly over unused entries, annotations, CA bundles and TLS Secrets.
func createUnrelated(b *testing.B, server *apiserver.Server) {
	core := must.Get(coreclient.NewForConfig(server.Config))(b)
	var group errgroup.Group
	group.SetLimit(16)
	for i := range *unrelatedObjects {
		group.Go(func() (err error) {
			text := strings.Repeat(fmt.Sprintf("%09d\n", i), 30_000_000 / *unrelatedObjects)
			meta := metav1.ObjectMeta{Name: fmt.Sprintf("unrelated-%d", i)}
			if i%2 == 0 {
				entry := []string{"dashboard.json", "ca.crt"}[i/2%2]
				_, err = core.ConfigMaps("default").Create(b.Context(), &corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{entry: text}}, metav1.CreateOptions{})
				return err
			}
			s := &corev1.Secret{ObjectMeta: meta}
			if i/2%2 == 0 {
				s.Annotations = map[string]string{corev1.LastAppliedConfigAnnotation: text}
			} else {
				s.Type, s.StringData = corev1.SecretTypeTLS, map[string]string{corev1.TLSCertKey: text, corev1.TLSPrivateKeyKey: "key"}
			}
			_, err = core.Secrets("default").Create(b.Context(), s, metav1.CreateOptions{})
			return err
		})
	}
	if err := group.Wait(); err != nil {
		b.Fatal(err)
	}
}

// measured is a running controller and the address of its metrics.
type measured struct {
	cmd     *exec.Cmd
	metrics string
}

func startMeasured(b *testing.B, server *apiserver.Server, program, stage string) *measured {
	port := func() string { return strconv.Itoa(freeport.One(b)) }
	c := &measured{metrics: "127.0.0.1:" + port()}
	c.cmd = exec.Command(program, "--kubeconfig="+server.Kubeconfig, "--release-namespace="+namespace, "--bind=127.0.0.1", "--discovery-bind=127.0.0.1",
		"--discovery-port="+port(), "--discovery-bootstrap-port="+port(), "--inspect-port="+port(), "--metrics-bind-address="+c.metrics)
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	began := time.Now()
	if err := c.cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { terminate(c.cmd) })
	c.report(b, stage, `\naether_source_synced 1`)
	b.ReportMetric(time.Since(began).Seconds(), stage+"-s")
	stat := strings.Fields(c.proc(b, "stat")) // utime and stime are in hundredths of a second
	b.ReportMetric(float64(must.Get(strconv.Atoi(stat[13]))(b)+must.Get(strconv.Atoi(stat[14]))(b))/100, stage+"-cpu-s")
	return c
}

// report waits until the metrics match a pattern, and reports the peak RSS so far.
func (c *measured) report(b *testing.B, stage, pattern string) {
	done := regexp.MustCompile(pattern)
	wait.For(b, stage, func() error {
		resp, err := http.Get("http://" + c.metrics + "/metrics")
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		metrics, _ := io.ReadAll(resp.Body)
		return wait.Expect(done.Match(metrics), "the metrics do not match %s:\n%s", pattern, metrics)
	}, wait.Timeout(2*waitTimeout))
	_, peak, _ := strings.Cut(c.proc(b, "status"), "VmHWM:")
	b.ReportMetric(must.Get(strconv.ParseFloat(strings.Fields(peak)[0], 64))(b)/1024, stage+"-MiB")
}

func (c *measured) proc(b *testing.B, file string) string {
	return string(must.Get(os.ReadFile(fmt.Sprintf("/proc/%d/%s", c.cmd.Process.Pid, file)))(b))
}
