//go:build cluster

package mesh_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"aether.io/aether/test/framework/must"
)

// samplePeriod is the CPU time that one sample of perf stands for.
const samplePeriod = 500 * time.Microsecond

// The parts of a proxy's CPU time.
const (
	inEnvoy     = "Envoy and its libraries"
	inNetfilter = "kernel: nftables, NAT and connection tracking"
	inKernel    = "kernel: all else"
)

var netfilterSymbol = regexp.MustCompile(`^_*(nf_|nft_|ipv[46]_conntrack|hash_conntrack)`)

// BenchmarkProfile prints where the Envoys of the mesh and of the baseline spend their CPU time. It needs
// perf. Run it with -benchtime 1x.
func BenchmarkProfile(b *testing.B) {
	if _, err := exec.LookPath("perf"); err != nil {
		b.Fatal("this benchmark needs perf (Debian: linux-perf): ", err)
	}
	c := newComparison(b)
	r, paths := c.plain, []path{c.minimalHTTP, c.declared}
	for _, load := range []struct {
		name string
		run  func(path) (units float64)
	}{
		{"CPU time per HTTP request (µs)", r.saturate},
		{"CPU time per echoed MiB (µs)", func(p path) float64 { r.byteRate(p); return chunks }},
	} {
		samples := []map[string][]float64{{}, {}}
		for range 3 * rounds {
			for i, p := range paths {
				stop := r.startPerf(p.envoys)
				units := load.run(p)
				for part, spent := range stop() {
					samples[i][part] = append(samples[i][part], float64(spent.Microseconds())/units)
				}
			}
		}
		fmt.Printf("%-50s %20s %20s\n", load.name, "two minimal Envoys", "meshed")
		for _, part := range []string{inEnvoy, inNetfilter, inKernel} {
			fmt.Printf("  %-48s %20.0f %20.0f\n", part, quantile(samples[0][part], 0.5), quantile(samples[1][part], 0.5))
		}
	}
}

// startPerf samples the processes until stop is called, which returns their CPU time by part.
func (r rig) startPerf(pids []int) (stop func() map[string]time.Duration) {
	var list []string
	for _, pid := range pids {
		list = append(list, strconv.Itoa(pid))
	}
	// perf starts the command once it samples, and stops when the command exits.
	file := filepath.Join(r.TempDir(), "perf.data")
	record := exec.CommandContext(r.Context(), "perf", "record", "--quiet", "--no-buildid", "--output", file, "--event", "cpu-clock",
		"--count", strconv.FormatInt(samplePeriod.Nanoseconds(), 10), "--pid", strings.Join(list, ","), "--", "sh", "-c", "echo; cat")
	record.Stderr = os.Stderr
	in, err := record.StdinPipe()
	must.NoError(r, err)
	out, err := record.StdoutPipe()
	must.NoError(r, err)
	must.NoError(r, record.Start())
	_, err = out.Read(make([]byte, 1))
	must.NoError(r, err)
	return func() map[string]time.Duration {
		must.NoError(r, in.Close())
		must.NoError(r, record.Wait())
		report, err := exec.CommandContext(r.Context(), "perf", "script", "--input", file, "--fields", "ip,sym,dso").Output()
		must.NoError(r, err)
		spent := map[string]time.Duration{inEnvoy: 0, inNetfilter: 0, inKernel: 0}
		for line := range strings.Lines(string(report)) {
			spent[partOf(line)] += samplePeriod
		}
		return spent
	}
}

// partOf classifies one line of perf script, which holds an address, a symbol and a file.
func partOf(sample string) string {
	switch {
	case !strings.Contains(sample, "[kernel."):
		return inEnvoy
	case netfilterSymbol.MatchString(strings.Fields(sample)[1]):
		return inNetfilter
	}
	return inKernel
}
