package console

import (
	"context"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
)

// Source supplies the console's data. Different functions are called concurrently. Only Workloads and Tap can be
// called again before they have returned.
type Source struct {
	Location string // the cluster or the manifest directory, for the header of each page

	Status     func(context.Context) (Status, error)
	Components func(context.Context) ([]Component, error)
	Objects    func(context.Context) (Objects, error)
	// Traffic returns the figures of "aetherctl top". It takes another reading on each call, and the first
	// report is zero.
	Traffic func(context.Context) (top.Report, error)
	Tap     func(tap.Filter) Tap

	// These functions are nil in standalone mode.
	Checks    func(context.Context) (check.Report, error)
	Workloads func(ctx context.Context, namespace string) (Workloads, error)
}

// Status is the state that the controller reports.
type Status struct {
	Documents []inspect.StatusDocument
	Problems  []Problem // those that neither Documents nor Proxies show
	Idle      []Problem // the objects without a status
	Proxies   []fleet.Proxy
	CA        rotation.Status
}

// Role is the job of a Component.
type Role string

// Values of Role.
const (
	Controller Role = "Controller"
	Proxy      Role = "Proxy"
	Agent      Role = "Agent"
	Registrar  Role = "Registrar"
)

// Component is a pod of an installation, or a process of a standalone instance.
type Component struct {
	Role  Role
	Name  string
	Ready bool
	State string // why it is not ready
}

// Objects holds the result of "aetherctl analyze".
type Objects struct {
	*load.Tracer
	Warnings []string // facts that could not be read
}

// Workloads holds the pods of a namespace.
type Workloads struct {
	Pods     []Workload
	Routed   []string // the Services of meshed pods to which a route is attached
	Unready  []string // the Services without a ready endpoint
	Warnings []string // facts that could not be read
}

// Workload is a pod's membership in the mesh.
type Workload struct {
	Name, ServiceAccount string
	Meshed               bool
	MTLS                 string   // strict, permissive, none or unknown
	Reason, Message      string   // why the pod is not meshed, or a problem of a meshed pod
	Services             []string // the Services that select a meshed pod
}

// Tap reads single requests.
type Tap struct {
	Poll  func(context.Context) (tap.Batch, error)
	Close func() // ends the tap; the next Poll starts another
}
