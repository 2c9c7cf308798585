//go:build cluster

// Package upgrade_test installs a release on a new cluster and upgrades it to this tree. No other test
// cluster may be running in the same network namespace.
package upgrade_test

import (
	"testing"

	"aether.io/aether/test/cluster/build"
)

// A feature is a set of objects that earlier releases do not support, with its clients.
type feature interface {
	// start waits until the release serves the objects. It starts the allowed clients, and returns the denied attempts.
	start() (flows, map[string]denial)
	// check runs after the upgrade, when the clients have stopped.
	check()
}

func TestUpgradeFromTheLatestReleaseLosesNoRequest(t *testing.T) {
	s := newScenario(t, build.LatestRelease(), ingressValues)
	features := s.createIngressReleaseFeatures()
	protected := s.gateways.createProtectedRoutes()
	exclusions := s.mesh.createExclusions()
	s.upgradeWith(append(features, protected, exclusions))
}

// createIngressReleaseFeatures creates the features of 0.3.0. The scenario needs ingressValues.
func (s *scenario) createIngressReleaseFeatures() []feature {
	s.gatewayCount++ // the chart's Gateway for Ingresses
	return []feature{s.gateways.createIngresses(), s.gateways.createLogin(), s.mesh.createHTTPRules(), s.mesh.createEgressPolicy()}
}

// upgradeWith runs the rest of the scenario under the traffic of the features.
func (s *scenario) upgradeWith(features []feature) {
	s.prepare()
	var stops []func()
	for _, f := range features {
		allowed, denials := f.start()
		stops = append(stops, s.keepDenied(featureInterval, denials), func() { s.finish(allowed) })
	}
	s.ended("start the traffic of the features")

	s.replacePods()
	s.checkState()
	for _, stop := range stops {
		stop()
	}
	for _, f := range features {
		f.check()
	}
	s.ended("check the features")
	s.checkChangesAndFinish()
}
