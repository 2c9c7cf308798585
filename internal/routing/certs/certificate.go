// Package certs parses certificates and CA bundles from Secrets and ConfigMaps. Its messages never
// contain key material.
package certs

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/envoy"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/resource"
	"aether.io/aether/internal/routing/key"
)

// Certificate is the result of parsing a TLS Secret.
type Certificate struct {
	Resource *resource.Resource // nil if there is no usable certificate
	DNSNames []string           // the leaf certificate's DNS names, in lower case
	Key      x509.PublicKeyAlgorithm
	Problem  string // why the certificate is unusable or out of date, if it is
}

// WithRejection records why the Secret's newest version was rejected. An empty reason changes nothing.
func (c Certificate) WithRejection(reason string) Certificate {
	if reason == "" {
		return c
	}
	if c.Problem = "was rejected: " + reason; c.Resource != nil {
		c.Problem += "; the last known good version is in effect"
	}
	return c
}

// Read parses a Secret; s is nil if it does not exist. It does not check validity dates, because
// routing has no clock and clients check them.
func Read(n key.Name, s *corev1.Secret) Certificate {
	switch {
	case s == nil:
		return Certificate{Problem: "does not exist"}
	case s.Type != corev1.SecretTypeTLS:
		return Certificate{Problem: "is not of type " + string(corev1.SecretTypeTLS)}
	}
	return ReadAnyType(n, s)
}

// ReadAnyType is like [Read] for an existing Secret of any type.
func ReadAnyType(n key.Name, s *corev1.Secret) Certificate {
	r, err := envoy.Secret{
		Name:   n.String(),
		Chain:  s.Data[corev1.TLSCertKey],
		Key:    s.Data[corev1.TLSPrivateKeyKey],
		Origin: []object.Key{n.Object(object.Secret)},
	}.Resource()
	if e, ok := errors.AsType[*envoy.InvalidError](err); ok {
		err = e.Err
	}
	if err != nil {
		return Certificate{Problem: err.Error()}
	}
	leaf := leafOf(s.Data[corev1.TLSCertKey])
	c := Certificate{Resource: r, Key: leaf.PublicKeyAlgorithm}
	for _, name := range leaf.DNSNames {
		c.DNSNames = append(c.DNSNames, strings.ToLower(name))
	}
	return c
}

// leafOf returns the first certificate of a valid chain.
func leafOf(chain []byte) *x509.Certificate {
	for block, rest := pem.Decode(chain); block != nil; block, rest = pem.Decode(rest) {
		if leaf, err := x509.ParseCertificate(block.Bytes); err == nil {
			return leaf
		}
	}
	return &x509.Certificate{}
}
