package routepolicy

import (
	"cmp"
	"fmt"
	"slices"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/backend"
	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/incremental"
	"aether.io/aether/internal/routing/key"
	"aether.io/aether/internal/routing/policy"
)

// ReasonSkippedKeys marks the warning about unusable keys in a key set. It selects the code of a finding.
const ReasonSkippedKeys = "SkippedKeys"

// Location is the result of looking up a target. The zero value belongs to another controller.
type Location struct {
	Gateways []key.Name        // the managed Gateways that the target belongs to
	Problem  condition.Problem // why no policy can apply to the target
	Layer4   []string          // the target's TLS, TCP and UDP listeners, to which no policy applies
	TCPPorts []string          // the ports of a Service that the mesh does not parse as HTTP
	InMesh   ServiceRoute
}

// Evaluate returns the input for a policy's status. A target that has a problem and no Gateway is its own
// ancestor, so that a misspelled name does not go unnoticed.
func (p *Policies) Evaluate(c *incremental.Node, k object.Key, o object.Object, locate func(*incremental.Node, policy.Target) Location) policy.Result {
	kind := p.config.Kinds.Find(k.Kind)
	out := policy.Result{Generation: o.GetGeneration(), Message: "the policy is attached", Gateways: map[key.Name]policy.Verdict{}}
	for i, t := range kind.ResolveTargets(o) {
		found := locate(c, t)
		if len(found.Gateways) == 0 && !found.Problem.IsZero() {
			out.Unattached = append(out.Unattached, policy.Unattached{Target: t, Problem: found.Problem.At("%s", targetPath(i))})
		}
		p.evaluateOnServices(c, &out, k, i, found.InMesh)
		problem := cmp.Or(found.Problem, p.conflict(c, k, t)).At("%s", targetPath(i))
		if t.Object.Kind == object.Service && found.Problem.IsZero() && kind.DirectSettings != nil {
			problem = problem.And(directProblem(p.compileDirect(c, usage{Policy: k}, t)))
			out.AddService(policy.ServiceVerdict{Target: t, Rejected: problem})
			if fields := kind.NeedsHTTP(o); problem.IsZero() && len(fields) > 0 && len(found.TCPPorts) > 0 {
				out.Gaps = append(out.Gaps, unparsed(t, fields, found.TCPPorts))
			}
		}
		for _, gw := range found.Gateways {
			v, known := out.Gateways[gw]
			if !known {
				of := p.compiled.Get(c, usage{k, gw})
				v = verdict(of)
				v.Endpoints = p.Unreachable(c, of.Backends...)
				v.Rejected = v.Rejected.And(p.overflow(c, usage{k, gw}))
				if len(out.Gateways) == 0 { // they are the same for every Gateway
					out.Gaps = append(out.Gaps, of.Warnings...)
				}
			}
			v.Rejected = v.Rejected.And(problem).And(p.unsupported(c, usage{k, gw}, t))
			out.Gateways[gw] = v
			if len(found.Layer4) > 0 && kind.restricts(p.compiled.Get(c, usage{k, gw}).Effect) {
				out.Gaps = append(out.Gaps, unprotected(t, found.Layer4).At("%s", targetPath(i)))
			}
		}
	}
	out.Gaps = append(out.Gaps, p.unsharedLimits(c, k)...)
	remarks, note := p.precedence(c, k, o)
	out.Gaps, out.Message = append(out.Gaps, remarks...), out.Message+note
	return out
}

// rejectRoute records for a policy's status that it cannot be combined with the other policies of a route.
func (p *Policies) rejectRoute(c *incremental.Node, at Site, k object.Key, why, fix string) condition.Problem {
	problem := condition.Problemf(gatewayv1.PolicyReasonInvalid, "%s %s, so its requests fail; %s", policy.Target{Object: at.Route}, why, fix).At("spec")
	p.overflows.Put(c, usage{Policy: k, Gateway: at.Gateway}, problem, none{})
	return problem
}

// overflow returns the first problem that [Policies.rejectRoute] has recorded for a policy.
func (p *Policies) overflow(c *incremental.Node, at usage) condition.Problem {
	problems := key.Sorted(p.overflows.All(c, at), func(a, b condition.Problem) int { return cmp.Compare(a.Message, b.Message) })
	return cmp.Or(problems...)
}

// maxListeners limits the listeners that a message names.
const maxListeners = 3

// unprotected describes the layer 4 listeners of a target.
func unprotected(t policy.Target, listeners []string) condition.Problem {
	names := abridge.Names(listeners, maxListeners)
	return condition.Problem{Message: fmt.Sprintf("the policy does not protect the TLS, TCP and UDP listeners of %s (%s)", t, names)}
}

// Unreachable returns the problem for [condition.Endpoints] of a policy that calls the Service ports, if there is one.
func (p *Policies) Unreachable(c *incremental.Node, services ...key.Service) condition.Problem {
	var list []condition.Problem
	for _, s := range services {
		of := p.config.Clusters.Get(c, s)
		problem := of.Refused.And(of.DroppedFrom(s))
		if of.EmptyReason != "" {
			problem = backend.NoEndpoints(s, "the proxy's calls to it fail", of.EmptyReason)
		}
		if !problem.IsZero() {
			list = append(list, problem)
		}
	}
	return condition.Combine(list)
}

func (p *Policies) conflict(c *incremental.Node, k object.Key, t policy.Target) condition.Problem {
	attached := p.attached.Get(c, kindTarget{k.Kind, t})
	if slices.Contains(attached, key.NameOf(k)) {
		return condition.Problem{}
	}
	winner := attached[len(attached)-1]
	return condition.Problemf(gatewayv1.PolicyReasonConflicted, "%s %s also targets %s and takes precedence there, because it is older or sorts first by name", k.Kind, winner, t)
}

// verdict returns the problems of a compiled policy, and their consequence.
func verdict(e compiled) policy.Verdict {
	if e.usable() {
		return policy.Verdict{Refs: e.OptionalRefs}
	}
	v := policy.Verdict{Rejected: e.Invalid, Refs: e.Refs}
	if v.Rejected.IsZero() {
		v.Rejected = e.Refs
		v.Rejected.Reason = string(gatewayv1.PolicyReasonInvalid)
	}
	if e.FailClosed {
		v.Rejected.Message += "; requests to the policy's targets fail"
	} else {
		v.Rejected.Message += "; the policy is ignored"
	}
	return v
}
