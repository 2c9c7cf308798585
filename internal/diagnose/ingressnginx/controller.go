package ingressnginx

import (
	"cmp"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress/nginx"
	"aether.io/aether/internal/routing/key"
)

// Controller is one installation of ingress-nginx.
type Controller struct {
	Workload  object.Key // zero if it is not in the input, so that the flags are unknown
	ConfigMap key.Name   // zero if the controller has none
	// Classes holds the sorted class names that only this controller serves. "" stands for no class.
	Classes []string
	// Settings holds the equivalents of the ConfigMap, the flags and the Service.
	Settings *nginx.Settings
	// SettingsUnknown means that the ConfigMap could not be read, so that Settings may lack restrictions.
	SettingsUnknown    bool
	DefaultCertificate key.Name
	Service            key.Name // zero if it is not in the input
	Streams            []Stream
	Findings           []Finding
	// PrivateBy holds the fields of the Service that may keep its load balancer private, and that a Gateway does not get.
	PrivateBy []string
	// HostValues holds the Helm values, below sharedProxy, that replace the controller's host ports.
	HostValues []string

	in        *input
	pod       *corev1.Pod // nil without a workload
	container int
	flags     map[string]flag   // has every flag of the catalog
	data      map[string]string // the keys of the ConfigMap
	release   string            // the name of the Helm release, if known
	assigned  bool              // the user has named the classes
}

// Key returns the object that stands for the controller.
func (c *Controller) Key() object.Key {
	return cmp.Or(c.Workload, c.ConfigMap.Object(object.ConfigMap))
}

// Owns reports whether a class name belongs to the controller.
func (c *Controller) Owns(class string) bool { return slices.Contains(c.Classes, class) }

// ServedBy reports whether the parameters of one of Aether's classes serve a class name of the controller.
func (c *Controller) ServedBy(p *configv1.IngressParameters) bool {
	return slices.ContainsFunc(p.Spec.AdditionalClasses, c.Owns) || p.Spec.ServeWithoutClass && slices.Equal(c.Classes, []string{""})
}

// Effect says what a finding means for a replacement of the controller.
type Effect uint8

// Values of Effect.
const (
	Harmless    Effect = iota // no client or backend notices
	Converted                 // the setting is kept only by the objects of a conversion
	Differs                   // some traffic or some DNS records change
	Unknown                   // the input does not show the setting
	Unsupported               // a restriction is lost, so the converted class answers 503
	Exposes                   // Aether would serve more of an Ingress than the controller does
)

// Finding describes one setting.
type Finding struct {
	Effect  Effect
	Object  object.Key
	Field   string
	Message string
}

// place is a field of an object.
type place struct {
	object object.Key
	field  string
}

func (p place) finding(effect Effect, format string, args ...any) Finding {
	return Finding{Effect: effect, Object: p.object, Field: p.field, Message: fmt.Sprintf(format, args...)}
}

func (c *Controller) report(effect Effect, at place, format string, args ...any) {
	c.Findings = append(c.Findings, at.finding(effect, format, args...))
}
