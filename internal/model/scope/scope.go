// Package scope identifies groups of proxies that receive the same configuration. A Scope is an opaque
// value. The zero Scope is invalid and is rejected wherever a scope is required.
package scope

import "errors"

// ErrInvalid is returned when a scope is missing or incomplete.
var ErrInvalid = errors.New("scope is absent or empty")

type kind uint8

const (
	none kind = iota
	sharedPool
	gateway
)

// Scope identifies either the shared proxy pool or the proxies of one dedicated Gateway.
type Scope struct {
	kind            kind
	namespace, name string
}

// SharedPool returns the scope of the proxies that serve all non-dedicated Gateways.
func SharedPool() Scope { return Scope{kind: sharedPool} }

// Gateway returns the scope of a dedicated Gateway. Both arguments are required.
func Gateway(namespace, name string) (Scope, error) {
	if namespace == "" || name == "" {
		return Scope{}, ErrInvalid
	}
	return Scope{kind: gateway, namespace: namespace, name: name}, nil
}

// IsZero reports whether s is the zero Scope.
func (s Scope) IsZero() bool { return s.kind == none }

// IsSharedPool reports whether s is the shared pool.
func (s Scope) IsSharedPool() bool { return s.kind == sharedPool }

// GatewayName returns the dedicated Gateway's namespace and name; ok is false for other scopes.
func (s Scope) GatewayName() (namespace, name string, ok bool) {
	return s.namespace, s.name, s.kind == gateway
}

// Kind returns "SharedPool", "Gateway" or "". It is suitable as a metric label value.
func (s Scope) Kind() string {
	switch s.kind {
	case sharedPool:
		return "SharedPool"
	case gateway:
		return "Gateway"
	case none:
	}
	return ""
}

// String returns "SharedPool" or "Gateway/namespace/name".
func (s Scope) String() string {
	if s.kind == gateway {
		return "Gateway/" + s.namespace + "/" + s.name
	}
	return s.Kind()
}
