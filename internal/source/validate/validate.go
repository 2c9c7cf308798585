// Package validate detects unusable Secrets, ConfigMaps and MeshConfigs that an API server accepts.
// Examples are a certificate with the wrong key, a malformed CA bundle, and a value that an older CRD
// allowed. Every source runs these checks and keeps the previous version of an object that fails them,
// so that a bad update cannot break working traffic.
package validate

import (
	corev1 "k8s.io/api/core/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/meshconfig"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/certs"
	"aether.io/aether/internal/routing/key"
)

// Problem returns why an object is unusable, or "" if it is usable or not checked here. The message
// never contains key material. The checks are:
//   - MeshConfig: its field values.
//   - ConfigMap: the ca.crt entry, if present.
//   - Secret of type kubernetes.io/tls: the key pair only, because its ca.crt is often empty.
//   - Any other Secret: the ca.crt entry, if not empty.
func Problem(o object.Object) string {
	switch o := o.(type) {
	case *configv1.MeshConfig:
		if fields := meshconfig.Validate(o.Spec); len(fields) > 0 {
			return (&meshconfig.Invalid{Fields: fields}).Error()
		}
	case *corev1.ConfigMap:
		_, text := o.Data[certs.BundleKey]
		if _, binary := o.BinaryData[certs.BundleKey]; text || binary {
			return certs.BundleFromConfigMap(o).Problem
		}
	case *corev1.Secret:
		switch {
		case o.Type == corev1.SecretTypeTLS:
			return certs.Read(key.Name{Namespace: o.Namespace, Name: o.Name}, o).Problem
		case len(o.Data[certs.BundleKey]) > 0:
			return certs.BundleFromSecret(o).Problem
		}
	}
	return ""
}
