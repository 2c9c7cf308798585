package certs

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/envoy/check"
)

// BundleKey is the ConfigMap or Secret key that holds CA certificates.
const BundleKey = "ca.crt"

// Bundle holds the CA certificates from one object.
type Bundle struct {
	CACerts []byte // canonical PEM without duplicates; nil if unusable
	Problem string // why the bundle is unusable or out of date, if it is
}

// WithRejection records why the object's newest version was rejected. An empty reason changes nothing.
func (b Bundle) WithRejection(reason string) Bundle {
	if reason == "" {
		return b
	}
	if b.Problem = "was rejected: " + reason; b.CACerts != nil {
		b.Problem += "; the last known good version is in effect"
	}
	return b
}

// BundleFromConfigMap parses the CA bundle in a ConfigMap; o is nil if it does not exist.
func BundleFromConfigMap(o *corev1.ConfigMap) Bundle {
	if o == nil {
		return Bundle{Problem: "does not exist"}
	}
	if text, exists := o.Data[BundleKey]; exists {
		return read([]byte(text), true)
	}
	data, exists := o.BinaryData[BundleKey]
	return read(data, exists)
}

// BundleFromSecret parses the CA bundle in a Secret, ignoring its other keys; o is nil if it does not
// exist.
func BundleFromSecret(o *corev1.Secret) Bundle {
	if o == nil {
		return Bundle{Problem: "does not exist"}
	}
	data, exists := o.Data[BundleKey]
	return read(data, exists)
}

func read(data []byte, exists bool) Bundle {
	if !exists {
		return Bundle{Problem: "has no entry " + BundleKey}
	}
	pem, err := check.CABundle(data)
	if err != nil {
		return Bundle{Problem: fmt.Sprintf("%s: %v", BundleKey, err)}
	}
	return Bundle{CACerts: pem}
}
