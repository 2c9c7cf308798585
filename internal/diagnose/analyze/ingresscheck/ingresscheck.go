// Package ingresscheck compares how Aether and ingress-nginx serve Ingresses. It finds the problems of classes and
// controllers that no status reports, and decides the verdicts. It does not modify its input.
package ingresscheck

import (
	"fmt"
	"slices"

	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/diagnose/ingressnginx"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/report"
)

// Input describes an installation.
type Input struct {
	Objects  map[object.Key]object.Object // The valid objects, without stubs.
	Rejected map[object.Key]bool          // The invalid objects.
	// Ingresses and Parameters hold the sorted keys of the valid Ingresses and IngressParameters.
	Ingresses, Parameters []object.Key
	Controllers           []*ingressnginx.Controller
	Live                  bool // The objects come from a cluster.
	ClassesListed         bool // IngressClasses could be listed.
}

// Finding is a problem with the default severity of its code. The input may lack its object.
type Finding struct {
	Object        object.Key
	Code          code.ID
	Path, Message string
	Differs       bool // The finding keeps an Ingress from being identical.
}

// Find returns the findings for the controllers of ingress-nginx and for Aether's classes.
func Find(in Input) []Finding {
	x := &checker{Input: in}
	x.lintControllers()
	x.lintServedClasses()
	return x.findings
}

// ExternalNames returns the settings of an Ingress that work only if its Gateway allows external names. It compares
// the causes in its status with and without that permission.
func ExternalNames(k object.Key, allowed, denied []report.Cause) (list []Finding) {
	for _, cause := range denied {
		matters := verdictOf(cause) == Unsupported || cause.Reason == report.ReasonBehaviorDiffers // a mirror gives the latter
		if matters && !slices.Contains(allowed, cause) {
			list = append(list, Finding{
				Object: k, Code: code.IngressExternalName, Path: cause.Path, Differs: true,
				Message: "the proxy must connect to an external name; set spec.backends.allowExternalNames to true in the GatewayParameters",
			})
		}
	}
	return list
}

// checker holds the state of one call to Find.
type checker struct {
	Input
	findings []Finding
}

func (x *checker) report(k object.Key, id code.ID, path, format string, args ...any) {
	x.findings = append(x.findings, Finding{Object: k, Code: id, Path: path, Message: fmt.Sprintf(format, args...)})
}
