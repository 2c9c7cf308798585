package main

import "fmt"

// The targets for this tree beside the latest release.
const (
	noWorseTarget   = 1.05 // as a multiple of the baseline's time; allows for the difference between identical sides
	targetIngresses = 10000
	targetMiB       = 1100 // for targetIngresses
)

// printRelease prints one table, with a section for each case.
func printRelease(cases []*releaseCase) {
	for i, c := range cases {
		r := ingressReport(c.sides)
		if i == 0 {
			fmt.Println("release: the ratio is this tree to the baseline")
			r.printHeading()
		}
		fmt.Printf("%s: %d hosts, %d with their own certificate\n", c.title, len(c.hosts.Initial), len(c.hosts.WithCertificate()))
		r.printLive("new certificate", true, c.target)
		r.printClosed()
		r.compare("endpoint change meanwhile, p50, ms", func(s *ingressSide) float64 { return quantileMillis(s.endpoints, 0.5) }, c.target)
		if c.allHosts {
			r.printLive("new route", false, noWorseTarget)
			r.printRequests(c.requests, noWorseTarget)
		}
		r.printMemory(0)
		if c.allHosts && len(c.hosts.Initial) == targetIngresses {
			r.printMemoryTarget()
		}
	}
}

func (r ingressReport) printMemoryTarget() {
	met := func(i int) string { return outcome(r[i].ended.total <= targetMiB<<20) }
	r.row(fmt.Sprintf("at most %d MiB at the end", targetMiB), met, "")
}
