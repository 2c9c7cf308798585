// Package aether holds the repository-wide tests of Aether, a Kubernetes gateway on stock Envoy.
package aether
