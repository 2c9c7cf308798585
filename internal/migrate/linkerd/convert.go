// Package linkerd converts Linkerd's authorization to AccessPolicies. Linkerd decides for each port, and an
// AccessPolicy isolates a whole pod. Each policy therefore also lists the other declared ports that Linkerd leaves open.
package linkerd

import (
	"encoding/json"
	"slices"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/migrate"
	"aether.io/aether/internal/routing/foreign"
)

// widens starts the findings for calls that Linkerd denies and the result allows.
const widens = "allows more than Linkerd: "

// converter holds the state of one call to Convert.
type converter struct {
	*migrate.Conversion
	mesh            foreign.LinkerdMesh
	clusterNetworks networks
	pods            []*pod
	servers         []*server
	routes          map[reference]*route
	authentications map[reference]clients
}

// Convert adds the replacements of Linkerd's objects and annotations to a conversion.
func Convert(conversion *migrate.Conversion) {
	c := &converter{Conversion: conversion, routes: map[reference]*route{}, authentications: map[reference]clients{}}
	c.readSettings()
	c.readPods()
	c.readServers()
	c.readRoutes()
	c.readAuthorizations()
	for _, s := range c.servers {
		c.convertServer(s)
	}
	c.convertDefaults()
	c.convertEgress()
	c.noteProfiles()
	c.Note(migrate.Info, "a caller that is still in Linkerd has no identity in Aether, and the policies also apply to pods that had no Linkerd proxy")
}

func (c *converter) readSettings() {
	c.mesh = foreign.ReadLinkerdMesh(c.Objects)
	switch {
	case c.mesh.Err != nil:
		c.Native(c.mesh.Source).Unsupported("data.values", "is malformed, so the default policy denies: %v", c.mesh.Err)
	case c.mesh.Source.Name == "":
		c.Note(migrate.Warning, "the input lacks the ConfigMap linkerd-config, so the cluster's default policy is unknown; assuming %s", c.mesh.DefaultPolicy)
	}
	for _, text := range c.mesh.ClusterNetworks {
		if p, valid := parseNetwork(text); valid {
			c.clusterNetworks = append(c.clusterNetworks, p)
		} else {
			c.Native(c.mesh.Source).Unsupported("data.values", "the entry %q of clusterNetworks is no CIDR", text)
		}
	}
}

// namespaces returns the namespaces of the input that can join Aether's mesh.
func (c *converter) namespaces() []string {
	return slices.DeleteFunc(c.Namespaces(), func(name string) bool { return !c.Config.Analysis.MayJoinMesh(name) })
}

// noteProfiles reports the ServiceProfiles, which never check access.
func (c *converter) noteProfiles() {
	for _, s := range c.Subjects("ServiceProfile") {
		var spec struct {
			Routes []struct {
				Name      string          `json:"name"`
				Condition json.RawMessage `json:"condition"`
				Classes   json.RawMessage `json:"responseClasses"`
				Retryable json.RawMessage `json:"isRetryable" unsupported:"set retries in an HTTPRoute for the Service"`
				Timeout   json.RawMessage `json:"timeout" unsupported:"set the timeout in an HTTPRoute for the Service"`
			} `json:"routes"`
			Budget    json.RawMessage `json:"retryBudget" differs:"Aether's default applies"`
			Overrides json.RawMessage `json:"dstOverrides" unsupported:"list the backends in an HTTPRoute for the Service"`
		}
		s.Decode(&spec)
		s.Differs("spec.routes", "Aether's metrics do not have these routes")
	}
}

func (c *converter) convertEgress() {
	for _, s := range c.Subjects("EgressNetwork") {
		var spec struct {
			TrafficPolicy string          `json:"trafficPolicy"`
			Networks      json.RawMessage `json:"networks"`
		}
		for _, namespace := range c.namespaces() {
			if s.Key.Namespace == namespace || s.Key.Namespace == foreign.LinkerdEgressNamespace {
				s.Fallback(migrate.DenyEgress(namespace, configv1.PodSelector{}))
			}
		}
		s.Decode(&spec)
		if spec.TrafficPolicy == "Allow" {
			s.Differs("", "Aether allows outside destinations by default, and ignores the routes of an EgressNetwork")
		} else {
			s.Close("spec.trafficPolicy", "the networks and their routes are not converted; list the allowed destinations in the EgressPolicy")
		}
	}
}
