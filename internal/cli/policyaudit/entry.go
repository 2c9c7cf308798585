package policyaudit

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/cli/suggest"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/podpolicy"
)

const plaintext = "plaintext" // a Call.Protocol

// record is an agent's record of a pod, with the policies that now select the pod's labels.
type record struct {
	observe.AuditedPod
	selecting policies
	sum       mesh.Policies
	from      time.Time // earlier calls and gaps are omitted
	labeled   bool      // the pod's labels are known
}

// cutoff returns the start of Query.Since on an agent's clock, or the zero time.
func (in Input) cutoff(a Agent) time.Time {
	if in.Query.Since == 0 {
		return time.Time{}
	}
	return a.Record.Time.Add(-in.Query.Since)
}

func later(a, b time.Time) time.Time { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

func (in Input) records(all policies) (list []record) {
	running := map[string]map[string]string{}
	for _, p := range in.Pods {
		running[p.UID] = p.Labels
	}
	for _, a := range in.Agents {
		for _, p := range a.Record.Pods {
			labels, runs := running[p.UID]
			if !runs {
				labels = parseLabels(p.Labels)
			}
			r := record{AuditedPod: p, selecting: all.selecting(p.Namespace, labels), from: in.cutoff(a), labeled: runs || len(labels) > 0}
			r.sum = in.sum(p.Namespace, r.selecting)
			if p.Deleted.IsZero() || p.Deleted.After(r.selecting.start()) { // or else it belongs to an earlier audit
				list = append(list, r)
			}
		}
	}
	return list
}

func parseLabels(pairs []string) map[string]string {
	labels := map[string]string{}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		labels[key] = value
	}
	return labels
}

func (in Input) entries(records []record) []Entry {
	byKey := map[string]Entry{}
	for _, r := range records {
		for _, f := range r.Findings {
			v := f.Check(r.sum)
			if v.Effect == "" || !f.Open && f.Last.Before(r.from) || in.allowsAsPods(r.sum.EgressAudit, f) {
				continue
			}
			e := in.entry(r, f, v)
			if known, exists := byKey[e.key()]; exists {
				e = known.with(e)
			} else if v.NeedsRule {
				e.Add = in.addition(r, f)
				e.Notes, e.Add.Notes = e.Add.Notes, nil
			}
			byKey[e.key()] = e
		}
	}
	return slices.AppendSeq([]Entry{}, maps.Values(byKey))
}

// allowsAsPods reports whether allowClusterPods covers a finding's addresses.
func (in Input) allowsAsPods(e *mesh.Egress, f observe.Finding) bool {
	isOther := func(ip netip.Addr) bool { return !in.Cluster.IsWatchedPod(ip) }
	return e != nil && e.Boundary.AllPods && len(f.Addresses) > 0 && !slices.ContainsFunc(f.Addresses, isOther)
}

func (in Input) entry(r record, f observe.Finding, v observe.Verdict) Entry {
	e := Entry{
		Effect: v.Effect, Reason: v.Reason, Namespace: r.Namespace, Kind: object.AccessPolicy, Pods: []string{r.Name},
		Count: f.Count, First: f.First.UTC(), Last: f.Last.UTC(), Open: f.Open, Addresses: f.Addresses,
	}
	switch source := f.Plaintext.Source; {
	case f.Dial.Port != 0:
		e.Kind = object.EgressPolicy
		e.Call = Call{Protocol: string(f.Dial.Sent), Host: hostOf(f), SentName: f.Dial.Name, Port: uint32(f.Dial.Port)}
	case source.IsValid():
		e.Call = Call{Protocol: plaintext, Caller: source.String(), CallerPod: in.Cluster.PodAt(source), Port: uint32(f.Plaintext.Port)}
	case f.Plaintext.Port != 0:
		e.Call = Call{Protocol: plaintext, Port: uint32(f.Plaintext.Port)}
	default:
		e.Call = Call{Protocol: string(f.Flow.Kind), Caller: f.Flow.Identity, Method: f.Flow.Method, Path: string(f.Path), Port: f.Flow.Port}
	}
	for _, p := range r.selecting.audited().compiled(e.Kind) {
		e.Policies = append(e.Policies, p.Name)
	}
	return e
}

// hostOf also takes a name that the agent has learned after the connections.
func hostOf(f observe.Finding) string {
	if len(f.Names) == 0 || slices.Contains(f.Names, f.Dial.Host) {
		return f.Dial.Host
	}
	return f.Names[len(f.Names)-1]
}

func (e Entry) key() string {
	return fmt.Sprintln(e.Namespace, e.Kind, e.Policies, e.Call, e.Reason)
}

func (e Entry) with(o Entry) Entry {
	e.Pods = sortedSet(slices.Concat(e.Pods, o.Pods))
	e.Addresses = slices.Compact(slices.SortedFunc(slices.Values(slices.Concat(e.Addresses, o.Addresses)), netip.Addr.Compare))
	e.Count += o.Count
	e.First = slices.MinFunc([]time.Time{e.First, o.First}, time.Time.Compare)
	e.Last = later(e.Last, o.Last)
	e.Open = e.Open || o.Open
	return e
}

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

func (in Input) addition(r record, f observe.Finding) suggest.Addition {
	switch {
	case len(f.Endpoints) > 0:
		var add suggest.Addition
		for _, to := range f.Endpoints {
			cidr := configv1.CIDR(netip.PrefixFrom(to.Addr(), to.Addr().BitLen()).String())
			add.Allow = append(add.Allow, configv1.EgressRule{CIDRs: []configv1.CIDR{cidr}, Ports: []int32{int32(to.Port())}})
		}
		return add
	case f.Dial.Port != 0:
		o := observe.Outside{Address: netip.AddrPortFrom(cmp.Or(f.Addresses...), f.Dial.Port), Openings: []observe.Opening{f.Dial.Opening}}
		if len(f.Names) > 0 {
			o.Names = []string{hostOf(f)}
		}
		return in.Cluster.AllowOutside(o)
	case f.Plaintext.Port != 0:
		return in.plaintextAddition(r, f.Plaintext)
	}
	return in.Cluster.AllowCall(observe.Call{Flow: f.Flow, Paths: []mesh.PathPattern{f.Path}})
}

// plaintextAddition offers no entry that the pod's other rules would keep closed.
func (in Input) plaintextAddition(r record, caller observe.Plaintext) suggest.Addition {
	add := in.Cluster.AllowPlaintext(caller)
	if !caller.Source.IsValid() && !add.IsEmpty() {
		add.Notes = []string{"The entry opens the port to every address and request."}
	}
	trial := &configv1.AccessPolicy{Spec: configv1.AccessPolicySpec{Mode: configv1.PolicyModeAudit, PlaintextPorts: add.PlaintextPorts}}
	all := append(r.selecting.compiled(object.AccessPolicy), podpolicy.Compile(trial, "", in.Settings.TrustDomain))
	for _, port := range podpolicy.SumAccess(all, "", in.Settings.TrustDomain).PlaintextOf(trial.Name) {
		if port.Closed != "" {
			return suggest.Addition{Notes: []string{"Add the caller to the mesh. An entry in plaintextPorts would open nothing, because " + port.Closed + "."}}
		}
	}
	isolatesWithoutRules := func(p podpolicy.Policy) bool { return p.Isolates && len(p.Allow) == 0 }
	if !add.IsEmpty() && slices.ContainsFunc(r.selecting.audited().compiled(object.AccessPolicy), isolatesWithoutRules) {
		add.Rules = append(add.Rules, suggest.IsolatingRule(add.PlaintextPorts))
		add.Notes = append(add.Notes, "Without the Allow rule, the policy would no longer restrict the other ports in the mesh.")
	}
	return add
}
