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
	node
	mesh
	registry
	trust
)

// Scope identifies the shared proxy pool, the proxies of one dedicated Gateway, one of the three
// subscriptions of a mesh agent, or the registrar's subscription.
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

// Node returns the scope of the agent on a node. It holds the node's pods. The name is required.
func Node(name string) (Scope, error) {
	if name == "" {
		return Scope{}, ErrInvalid
	}
	return Scope{kind: node, name: name}, nil
}

// Mesh returns the scope of the routes and settings that all agents share.
func Mesh() Scope { return Scope{kind: mesh} }

// Registry returns the scope in which the registrar serves Services and enrolled pods to all agents.
func Registry() Scope { return Scope{kind: registry} }

// Trust returns the scope in which the controller serves the trust bundle and the denial list to the
// registrar.
func Trust() Scope { return Scope{kind: trust} }

// IsZero reports whether s is the zero Scope.
func (s Scope) IsZero() bool { return s.kind == none }

// IsSharedPool reports whether s is the shared pool.
func (s Scope) IsSharedPool() bool { return s.kind == sharedPool }

// GatewayName returns the dedicated Gateway's namespace and name; ok is false for other scopes.
func (s Scope) GatewayName() (namespace, name string, ok bool) {
	return s.namespace, s.name, s.kind == gateway
}

// NodeName returns the name of the node; ok is false for other scopes.
func (s Scope) NodeName() (name string, ok bool) { return s.name, s.kind == node }

// Kind returns "SharedPool", "Gateway", "Node", "Mesh", "Registry", "Trust" or "". It is suitable as a
// metric label value.
func (s Scope) Kind() string {
	switch s.kind {
	case sharedPool:
		return "SharedPool"
	case gateway:
		return "Gateway"
	case node:
		return "Node"
	case mesh:
		return "Mesh"
	case registry:
		return "Registry"
	case trust:
		return "Trust"
	case none:
	}
	return ""
}

// String returns "Gateway/namespace/name", "Node/name", or the kind of any other scope.
func (s Scope) String() string {
	if s.kind == gateway {
		return "Gateway/" + s.namespace + "/" + s.name
	}
	if s.kind == node {
		return "Node/" + s.name
	}
	return s.Kind()
}
