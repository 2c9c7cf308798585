package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"aether.io/aether/test/bench/ingress"
	"aether.io/aether/test/cluster/build"
)

// The targets for Ingresses, as multiples of the results for HTTPRoutes.
const (
	liveTarget   = 1.5
	memoryTarget = 1.3
	cpuTarget    = 1.15
)

// ingressReport prints one column for each side. Ratios compare the last side with the side before it, if there is one.
type ingressReport []*ingressSide

func (r ingressReport) print(hosts *ingress.Hosts, requests []*comparison) {
	fmt.Printf("ingress: %d hosts in %d namespaces, %d with their own certificate; Traefik %s; the ratio is Ingresses to HTTPRoutes\n",
		len(hosts.Initial), hosts.Namespaces, len(hosts.WithCertificate()), build.TraefikVersion)
	r.printHeading()
	r.printLive("new host", false, liveTarget)
	r.printLive("new host with a certificate", true, liveTarget)
	r.printClosed()
	r.printMemory(memoryTarget)
	r.printRequests(requests, cpuTarget)
}

func (r ingressReport) printHeading() {
	r.row("", func(i int) string { return r[i].name }, fmt.Sprintf("%7s  target", "ratio"))
}

func (r ingressReport) printRequests(requests []*comparison, target float64) {
	for _, c := range requests {
		label := "CPU time per " + c.name + " request, µs"
		micros := func(i int) string { return fmt.Sprintf("%.1f", c.micros(i)) }
		if len(r) == 1 {
			r.row(label, micros, "")
			continue
		}
		var rounds []string
		for i := 0; i < len(c.cpu[0]); i += slicesPerRound {
			rounds = append(rounds, fmt.Sprintf("%.2f", c.cost(i, i+slicesPerRound)))
		}
		r.row(label, micros, verdict(c.cost(0, len(c.cpu[0])), target)+"; rounds: "+strings.Join(rounds, " "))
	}
}

func quantileMillis(took []time.Duration, q float64) float64 {
	return sample{took: slices.Sorted(slices.Values(took))}.quantile(q).Seconds() * 1e3
}

func (r ingressReport) printLive(name string, ownCertificate bool, target float64) {
	millis := func(q float64) func(*ingressSide) float64 {
		return func(s *ingressSide) float64 { return quantileMillis(s.live[ownCertificate], q) }
	}
	r.compare(name+", p50, ms", millis(0.5), target)
	r.compare("  p90, ms", millis(0.9), 0)
	r.row("  hosts added", func(i int) string { return fmt.Sprint(len(r[i].live[ownCertificate])) }, "")
}

func (r ingressReport) printClosed() {
	r.row("  connections of other hosts closed", func(i int) string { return fmt.Sprintf("%d of %d", r[i].closed, r[i].held) },
		fmt.Sprintf("%7s  none: %s", "", outcome(r[len(r)-1].closed == 0)))
}

func (r ingressReport) printMemory(target float64) {
	mebibytes := func(bytes int64) float64 { return float64(bytes) / (1 << 20) }
	r.compare("resident memory after the start, MiB", func(s *ingressSide) float64 { return mebibytes(s.started.total) }, target)
	r.compare("resident memory at the end, MiB", func(s *ingressSide) float64 { return mebibytes(s.ended.total) }, target)
	for _, program := range slices.Sorted(maps.Keys(r[len(r)-1].ended.byProgram)) {
		r.compare("  "+program, func(s *ingressSide) float64 { return mebibytes(s.ended.byProgram[program]) }, 0)
	}
	r.compare("sum of the programs' peaks, MiB", func(s *ingressSide) float64 { return mebibytes(s.ended.peak) }, 0)
}

// compare prints a value of each side, and its ratio. The value 0 is left out, and the target 0 means none.
func (r ingressReport) compare(label string, value func(*ingressSide) float64, target float64) {
	ratio := ""
	if len(r) > 1 {
		ratio = verdict(value(r[len(r)-1])/value(r[len(r)-2]), target)
	}
	r.row(label, func(i int) string {
		if value(r[i]) == 0 {
			return ""
		}
		return fmt.Sprintf("%.1f", value(r[i]))
	}, ratio)
}

func (r ingressReport) row(label string, cell func(side int) string, rest string) {
	line := fmt.Sprintf("  %-38s", label)
	for i := range r {
		line += fmt.Sprintf(" %11s", cell(i))
	}
	fmt.Println(strings.TrimRight(line+" "+rest, " "))
}

func verdict(ratio, target float64) string {
	if target == 0 {
		return fmt.Sprintf("%7.2f", ratio)
	}
	return fmt.Sprintf("%7.2f  at most %.2f: %s", ratio, target, outcome(ratio <= target))
}

func outcome(met bool) string {
	if met {
		return "met"
	}
	return "MISSED"
}
