package console

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/controller/rotation"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
)

// source converts the results of aetherctl's queries for the views. Different methods are called concurrently. Only
// those with a namespace can be called again before they have returned.
type source struct {
	instance  *instance.Instance // the same for all loads, so that they share its caches
	namespace string             // see New

	session   *top.Session
	measuring bool // session has started
}

// onCluster reports whether the instance has installation checks and workloads.
func (s *source) onCluster() bool { return s.instance.Cluster != nil }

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
	Listed   bool // false in the zero value
	Pods     []Workload
	Routed   []string // the Services of meshed pods to which a route is attached
	Unready  []string // the Services without a ready endpoint
	Warnings []string // facts that could not be read
}

// Workload is a pod's membership in the mesh.
type Workload struct {
	Name, ServiceAccount string
	Meshed               bool
	MTLS                 string       // strict, permissive, none or unknown
	Reason, Message      string       // why the pod is not meshed, or a problem of a meshed pod
	Services             []string     // the Services that select a meshed pod
	Policies             []object.Key // the AccessPolicies and EgressPolicies that select the pod
}

// Membership describes the pod's mTLS mode.
func (w Workload) Membership() string {
	if !w.Meshed {
		return "Not meshed"
	}
	return sentence(w.MTLS) + " mTLS"
}

func (s *source) location() string {
	if s.instance.Cluster != nil {
		return "Cluster " + cmp.Or(s.instance.Remote.Context, "of this pod") + ", release in " + s.instance.Cluster.Namespace()
	}
	return "Standalone, " + s.instance.Settings.Dir
}

// current returns the instance with its present settings, because a standalone instance may have restarted.
func (s *source) current() *instance.Instance {
	i := *s.instance
	if i.Cluster == nil {
		if settings, err := standalone.ReadSettings(i.State); err == nil {
			i.Settings = settings
		}
	}
	return &i
}

func (s *source) status(ctx context.Context) (Status, error) {
	i := s.current()
	f, err := i.Findings(ctx)
	if err != nil {
		return Status{}, i.Explain(err)
	}
	f = f.WithIngressNotes()
	out := Status{Documents: f.Documents, Proxies: f.Proxies, Problems: controllerProblems(f), Idle: idleProblems(f)}
	if err := i.Controller.Get(ctx, inspect.CAPath, &out.CA); err != nil && !errors.Is(err, inspect.ErrNoPage) {
		return out, i.Explain(err)
	}
	return out, nil
}

// controllerProblems returns the problems that neither a status nor the list of proxies shows.
func controllerProblems(f instance.Findings) (list []Problem) {
	for _, p := range slice.Filter(f.Problems, func(p instance.Problem) bool { return p.Severity != instance.Ignored }) {
		list = append(list, Problem{
			Warning: p.Severity == instance.Warning, Title: "the controller reports a problem", Object: p.Object, File: p.File, Path: p.Path, Message: p.Message,
			Fix: `Remove the cause that the message names. The controller's log has details, and "aetherctl get processes" locates it.`,
		})
	}
	for _, text := range f.Unseen {
		list = append(list, Problem{Title: "a controller replica does not report", Message: text, Fix: `Read its log, which "aetherctl get processes" locates.`})
	}
	return list
}

func idleProblems(f instance.Findings) (list []Problem) {
	for _, o := range f.Idle {
		if f.Settled {
			list = append(list, Problem{
				Warning: true, Title: "an object has no effect", Object: o, Message: printer.NoEffectReason(o, f.Parents[o]),
				Fix: "Correct the reference, unless the object is meant for another controller.",
			})
		}
	}
	return list
}

func (s *source) components(ctx context.Context) ([]Component, error) {
	i, list := s.current(), []Component{}
	if i.Cluster == nil {
		runs := map[string]bool{}
		for _, p := range i.LocalProcesses() {
			runs[p.Name] = p.Running
		}
		return append(list, Component{Role: Controller, Name: "the controller", Ready: runs["controller"], State: "not running"},
			Component{Role: Proxy, Name: "the proxy", Ready: runs["proxy"] && runs["envoy"], State: "not running"}), nil
	}
	for role, listPods := range map[Role]func(context.Context) ([]remote.Pod, error){
		Controller: i.Cluster.Controllers, Proxy: i.Cluster.Proxies, Agent: i.Cluster.Agents, Registrar: i.Cluster.Registrars,
	} {
		pods, err := listPods(ctx)
		if err != nil {
			return nil, err
		}
		for _, p := range pods {
			list = append(list, Component{Role: role, Name: p.Name, Ready: p.Ready, State: p.State})
		}
	}
	return list, nil
}

func (s *source) objects(ctx context.Context) (Objects, error) {
	in, err := load.Instance(ctx, s.current(), load.Options{Config: analyze.Config{Namespace: s.namespace}})
	if err != nil {
		return Objects{}, err
	}
	tracer, err := load.NewTracer(in)
	return Objects{Tracer: tracer, Warnings: in.Warnings}, err
}

// traffic takes another reading on each call. The first report is zero.
func (s *source) traffic(ctx context.Context) (top.Report, error) {
	if s.measuring {
		return s.session.Refresh(ctx, top.Filter{})
	}
	err := s.session.Start(ctx)
	s.measuring = err == nil
	return top.Report{}, err
}

func (s *source) checks(ctx context.Context) (check.Report, error) {
	return check.Run(ctx, check.Config{Remote: s.instance.Remote, Cache: s.instance.Cluster})
}

func (s *source) readiness(ctx context.Context, namespace string) (map[string]bool, error) {
	return workload.ServiceReadiness(ctx, s.instance.Cluster, namespace)
}

func (s *source) workloads(ctx context.Context, namespace string) (Workloads, error) {
	list, warnings, err := workload.List(ctx, s.instance, namespace)
	if err != nil {
		return Workloads{}, err
	}
	out := Workloads{Listed: true, Warnings: warnings}
	out.Unready, err = workload.UnreadyServices(ctx, s.instance.Cluster, namespace)
	if err != nil {
		out.Warnings = append(out.Warnings, "Services without endpoints are unknown: "+err.Error())
	}
	for _, w := range list {
		pod := Workload{Name: w.Name, ServiceAccount: w.ServiceAccount, Meshed: w.Meshed, MTLS: w.MTLS, Reason: w.Reason, Message: w.Message}
		for _, name := range w.Policies {
			pod.Policies = append(pod.Policies, object.Key{Kind: object.AccessPolicy, Namespace: namespace, Name: name})
		}
		for _, name := range w.EgressPolicies {
			pod.Policies = append(pod.Policies, object.Key{Kind: object.EgressPolicy, Namespace: namespace, Name: name})
		}
		for _, port := range w.Ports {
			pod.Services = append(pod.Services, port.Service)
			if port.Reason == string(mesh.HTTPForRoute) && !slices.Contains(out.Routed, port.Service) {
				out.Routed = append(out.Routed, port.Service)
			}
		}
		out.Pods = append(out.Pods, pod)
	}
	return out, nil
}
