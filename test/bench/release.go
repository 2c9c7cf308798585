package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"aether.io/aether/test/bench/ingress"
	"aether.io/aether/test/bench/rig"
)

// The values of -sides and -cases.
const (
	allSides = "baseline,tree"
	allCases = "ingresses,listenersets,http3"
)

// revision is one side of the comparison with a release.
type revision struct {
	name   string
	config rig.Config
}

// releaseCase is a configuration that every revision serves, with its results.
type releaseCase struct {
	name, title string
	start       func(context.Context, rig.Config, *ingress.Hosts) (*ingress.Server, error)
	// allHosts includes the hosts without a certificate, and also measures new routes and requests.
	allHosts bool
	target   float64 // for certificates and endpoint changes, as a multiple of the baseline's time; 0 means none

	hosts    *ingress.Hosts
	sides    []*ingressSide
	requests []*comparison
}

func releaseCases() []*releaseCase {
	return []*releaseCase{
		{name: "ingresses", title: "Ingresses", start: ingress.StartIngresses, allHosts: true, target: noWorseTarget},
		{name: "listenersets", title: "ListenerSets", start: ingress.StartHTTPRoutes, target: noWorseTarget},
		{name: "http3", title: "Ingresses with HTTP/3", start: ingress.StartIngressesWithHTTP3},
	}
}

// releaseCost compares certificates, endpoint changes, new routes, memory and requests between a release and this tree.
// If a case fails, the results of the others are still printed.
func releaseCost(ctx context.Context, o options) error {
	revisions, err := o.revisions(ctx)
	if err != nil {
		return err
	}
	var measured []*releaseCase
	var failures []error
	for _, c := range releaseCases() {
		if !listed(o.cases, c.name) || ctx.Err() != nil {
			continue
		}
		if err := c.measure(ctx, o, revisions); err != nil {
			failures = append(failures, fmt.Errorf("%s: %w", c.title, err))
			continue
		}
		measured = append(measured, c)
	}
	printRelease(measured)
	return errors.Join(append(failures, ctx.Err())...)
}

// revisions returns the sides that -sides selects, with the baseline first.
func (o options) revisions(ctx context.Context) ([]revision, error) {
	var all []revision
	if listed(o.sides, "baseline") {
		o.baseline = o.release
		programs, err := o.baselinePrograms(ctx)
		if err != nil {
			return nil, err
		}
		all = append(all, revision{o.release, rig.Config{Programs: programs, Envoy: o.envoy, Bind: "127.0.0.2"}})
	}
	if listed(o.sides, "tree") {
		all = append(all, revision{"this tree", rig.Config{Programs: filepath.Dir(o.aetherctl), Envoy: o.envoy, Bind: "127.0.0.3"}})
	}
	return all, nil
}

func (c *releaseCase) measure(ctx context.Context, o options, revisions []revision) (err error) {
	if c.hosts, err = ingress.NewHosts(o.ingresses); err != nil {
		return err
	}
	if !c.allHosts {
		c.hosts.Initial = c.hosts.WithCertificate()
	}
	defer c.closeSides()
	if err := c.startSides(ctx, revisions); err != nil {
		return err
	}
	if c.allHosts {
		if err := addSeries(ctx, o, c.hosts, false, c.sides, nil); err != nil {
			return err
		}
	}
	if err := addCertificates(ctx, o, c.hosts, c.sides); err != nil {
		return err
	}
	if c.allHosts {
		if c.requests, err = requestCosts(ctx, c.hosts, o.rounds, c.sides); err != nil {
			return err
		}
	}
	for _, s := range c.sides {
		if s.ended, err = s.memory(); err != nil {
			return err
		}
	}
	return nil
}

// startSides starts the revisions in turn. On a small machine, starting them together makes each miss its deadlines.
func (c *releaseCase) startSides(ctx context.Context, revisions []revision) error {
	for _, r := range revisions {
		s, err := startSide(r.name, func() (*ingress.Server, error) { return c.start(ctx, r.config, c.hosts) })
		if err != nil {
			return err
		}
		s.ChangeEndpoints = true
		c.sides = append(c.sides, s)
	}
	return nil
}

func (c *releaseCase) closeSides() {
	for _, s := range c.sides {
		s.Close()
	}
}

// listed reports whether a comma-separated list includes name.
func listed(list, name string) bool { return slices.Contains(strings.Split(list, ","), name) }

// checkList rejects a flag's comma-separated list if it has a name that is not in known.
func checkList(flagName, list, known string) error {
	for name := range strings.SplitSeq(list, ",") {
		if !listed(known, name) {
			return fmt.Errorf("%s: unknown name %q; choose from %s", flagName, name, known)
		}
	}
	return nil
}
