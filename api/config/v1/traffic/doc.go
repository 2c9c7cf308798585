// Package trafficv1 defines the kind TrafficPolicy of config.aether.io/v1. It is separate from package configv1,
// which registers it, because configv1.TrafficPolicy is the type of a Service's externalTrafficPolicy.
//
// +groupName=config.aether.io
// +versionName=v1
package trafficv1
