//go:build cluster

package mesh_test

import (
	"fmt"
	"testing"
)

const costRow = "Envoy CPU time per keep-alive request (µs)"

// BenchmarkRequestCost prints only the CPU comparison of BenchmarkMesh, from more rounds. Run it with
// -benchtime 1x.
func BenchmarkRequestCost(b *testing.B) {
	c := newComparison(b)
	c.compareModes(9, c.onDemand())
}

// BenchmarkDeclaredCost prints the CPU time of the declared mode relative to the minimal Envoys. It also runs
// against a revision that has no other mode. Run it with -benchtime 1x.
func BenchmarkDeclaredCost(b *testing.B) {
	c := newComparison(b)
	printHeader(c.minimalHTTP, c.declared)
	costs := alternate(19, c.plain.requestCost, c.minimalHTTP, c.declared)
	printRow(costRow, costs)
	printRatio("declared / minimal HTTP", costs[1], costs[0])
}

// compareModes prints the CPU time of both HTTP modes and of the minimal Envoys, from n rounds.
func (c comparison) compareModes(n int, opaque path) {
	paths := []path{c.minimalHTTP, c.declared, opaque, c.minimalTCP}
	printHeader(paths...)
	costs := alternate(n, c.plain.requestCost, paths...)
	printRow(costRow, costs)
	printRatio("declared / minimal HTTP", costs[1], costs[0])
	printRatio("on demand / minimal TCP", costs[2], costs[3])
	printRatio("on demand / declared (target: at most 0.5)", costs[2], costs[1])
}

// printRatio divides the samples round by round, so that a change in the machine's speed affects both sides.
func printRatio(name string, dividends, divisors []float64) {
	var ratios []float64
	for i, d := range dividends {
		ratios = append(ratios, d/divisors[i])
	}
	fmt.Printf("  %-48s %20.3f (quartiles %.3f and %.3f)\n", name, quantile(ratios, 0.5), quantile(ratios, 0.25), quantile(ratios, 0.75))
}
