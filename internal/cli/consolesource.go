package cli

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aether.io/aether/internal/cli/check"
	"aether.io/aether/internal/cli/console"
	"aether.io/aether/internal/cli/instance"
	"aether.io/aether/internal/cli/load"
	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/cli/standalone"
	"aether.io/aether/internal/cli/tap"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/cli/workload"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/process/inspect"
)

// consoleSource gives the console the results of the other commands.
type consoleSource struct {
	instance *instance.Instance

	fleet     *top.Session
	measuring bool // fleet has started
}

func (s *consoleSource) functions() console.Source {
	source := console.Source{
		Location: s.location(), Status: s.status, Components: s.components, Objects: s.objects, Traffic: s.traffic,
		Tap: func(filter tap.Filter) console.Tap {
			f := tap.NewSession(s.instance, filter)
			return console.Tap{Poll: f.Poll, Close: f.Close}
		},
	}
	if s.instance.Cluster != nil {
		source.Checks, source.Workloads = s.checks, s.workloads
	}
	return source
}

func (s *consoleSource) location() string {
	if s.instance.Cluster != nil {
		return "Cluster " + cmp.Or(s.instance.Remote.Context, "of this pod") + ", release in " + s.instance.Cluster.Namespace()
	}
	return "Standalone, " + s.instance.Settings.Dir
}

// current returns the instance with its present settings, because a standalone instance may have restarted.
func (s *consoleSource) current() *instance.Instance {
	i := *s.instance
	if i.Cluster == nil {
		if settings, err := standalone.ReadSettings(i.State); err == nil {
			i.Settings = settings
		}
	}
	return &i
}

func (s *consoleSource) status(ctx context.Context) (console.Status, error) {
	i := s.current()
	f, err := i.Findings(ctx)
	if err != nil {
		return console.Status{}, i.Explain(err)
	}
	f = f.WithIngressNotes()
	out := console.Status{Documents: f.Documents, Proxies: f.Proxies, Problems: consoleProblems(f), Idle: idleProblems(f)}
	if err := i.Controller.Get(ctx, inspect.CAPath, &out.CA); err != nil && !errors.Is(err, inspect.ErrNoPage) {
		return out, i.Explain(err)
	}
	return out, nil
}

// consoleProblems returns the problems that neither a status nor the list of proxies shows.
func consoleProblems(f instance.Findings) (list []console.Problem) {
	for _, p := range slice.Filter(f.Problems, func(p instance.Problem) bool { return p.Severity != instance.Ignored }) {
		list = append(list, console.Problem{
			Warning: p.Severity == instance.Warning, Title: "the controller reports a problem", Object: p.Object, File: p.File, Path: p.Path, Message: p.Message,
			Fix: `Remove the cause that the message names. The controller's log has details, and "aetherctl get processes" locates it.`,
		})
	}
	for _, text := range f.Unseen {
		list = append(list, console.Problem{Title: "a controller replica does not report", Message: text, Fix: `Read its log, which "aetherctl get processes" locates.`})
	}
	return list
}

func idleProblems(f instance.Findings) (list []console.Problem) {
	for _, o := range f.Idle {
		if f.Settled {
			list = append(list, console.Problem{
				Warning: true, Title: "an object has no effect", Object: o, Message: printer.NoEffectReason(o, f.Parents[o]),
				Fix: "Correct the reference, unless the object is meant for another controller.",
			})
		}
	}
	return list
}

func (s *consoleSource) components(ctx context.Context) ([]console.Component, error) {
	i, list := s.current(), []console.Component{}
	if i.Cluster == nil {
		runs := map[string]bool{}
		for _, p := range i.LocalProcesses() {
			runs[p.Name] = p.Running
		}
		return append(list, console.Component{Role: console.Controller, Name: "the controller", Ready: runs["controller"], State: "not running"},
			console.Component{Role: console.Proxy, Name: "the proxy", Ready: runs["proxy"] && runs["envoy"], State: "not running"}), nil
	}
	for role, listPods := range map[console.Role]func(context.Context) ([]remote.Pod, error){
		console.Controller: i.Cluster.Controllers, console.Proxy: i.Cluster.Proxies, console.Agent: i.Cluster.Agents, console.Registrar: i.Cluster.Registrars,
	} {
		pods, err := listPods(ctx)
		if err != nil {
			return nil, err
		}
		for _, p := range pods {
			list = append(list, console.Component{Role: role, Name: p.Name, Ready: p.Ready, State: p.State})
		}
	}
	return list, nil
}

func (s *consoleSource) objects(ctx context.Context) (console.Objects, error) {
	in, err := load.Instance(ctx, s.current(), load.Options{})
	if err != nil {
		return console.Objects{}, err
	}
	tracer, err := load.NewTracer(in)
	return console.Objects{Tracer: tracer, Warnings: in.Warnings}, err
}

func (s *consoleSource) traffic(ctx context.Context) (top.Report, error) {
	if s.measuring {
		return s.fleet.Refresh(ctx, top.Filter{})
	}
	err := s.fleet.Start(ctx)
	s.measuring = err == nil
	return top.Report{}, err
}

func (s *consoleSource) checks(ctx context.Context) (check.Report, error) {
	return check.Run(ctx, check.Config{Remote: s.instance.Remote})
}

func (s *consoleSource) workloads(ctx context.Context, namespace string) (console.Workloads, error) {
	list, warnings, err := workload.List(ctx, s.instance, namespace)
	if err != nil {
		return console.Workloads{}, err
	}
	out := console.Workloads{Warnings: warnings}
	if out.Unready, err = workload.UnreadyServices(ctx, s.instance.Cluster, namespace); err != nil {
		out.Warnings = append(out.Warnings, "Services without endpoints are unknown: "+err.Error())
	}
	for _, w := range list {
		pod := console.Workload{Name: w.Name, ServiceAccount: w.ServiceAccount, Meshed: w.Meshed, MTLS: w.MTLS, Reason: w.Reason, Message: w.Message}
		for _, port := range w.Ports {
			if pod.Services = append(pod.Services, port.Service); port.Reason == string(mesh.HTTPForRoute) && !slices.Contains(out.Routed, port.Service) {
				out.Routed = append(out.Routed, port.Service)
			}
		}
		out.Pods = append(out.Pods, pod)
	}
	return out, nil
}
