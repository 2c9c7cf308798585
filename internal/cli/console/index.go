package console

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/trace"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/process/inspect"
	"aether.io/aether/internal/routing/report"
)

// statusLead is the longest time for which the analysis lets the status load alone.
const statusLead = 3 * time.Second

// statusIndex is a Status, prepared for the views.
type statusIndex struct {
	Status
	*documentIndex // shared between loads while the documents stay the same
}

// documentIndex holds the parsed status documents. It is immutable.
type documentIndex struct {
	parts     map[object.Key][]printer.ConditionGroup
	faults    []Problem
	addresses map[object.Key][]string // has an entry for each Gateway
}

// loadStatus also expires the objects, pods and audits if a status has changed, which any edit of a route or a policy causes.
func (c *Console) loadStatus(ctx context.Context, last *statusIndex) (*statusIndex, error) {
	s, err := c.source.status(ctx)
	if err != nil {
		return nil, err
	}
	next, hash := &statusIndex{Status: s}, s.hash()
	changed := c.statusHash != 0 && c.statusHash != hash
	if c.statusHash = hash; changed {
		c.objects.expire()
		c.workloads.expire()
		c.audits.expire()
	}
	if next.Documents = nil; last != nil && !changed {
		next.documentIndex = last.documentIndex
	} else {
		next.documentIndex = parseDocuments(s)
	}
	return next, nil
}

// hash covers the parts that depend on objects.
func (s Status) hash() uint64 {
	h := fnv.New64a()
	for _, d := range s.Documents {
		fmt.Fprintf(h, "%s %d %s", printer.ObjectName(d), d.Generation, d.Status)
	}
	fmt.Fprint(h, s.Problems, s.Idle)
	return h.Sum64()
}

func parseDocuments(s Status) *documentIndex {
	x := &documentIndex{parts: make(map[object.Key][]printer.ConditionGroup, len(s.Documents)), addresses: map[object.Key][]string{}}
	for _, g := range printer.Gateways(s.Documents) {
		var addresses []string
		for _, a := range g.Status.Addresses {
			addresses = append(addresses, a.Value)
		}
		x.addresses[object.Key{Kind: object.Gateway, Namespace: g.Namespace, Name: g.Name}] = addresses
	}
	codes, parsed := newCatalog(), map[string][]printer.ConditionGroup{} // routes that were applied together have the same status
	for _, d := range s.Documents {
		k := object.Key{Kind: object.Kind(d.Kind), Namespace: d.Namespace, Name: d.Name}
		parts, known := parsed[string(d.Status)]
		if !known {
			var err error
			if parts, err = printer.Parts(d); err != nil {
				x.faults = append(x.faults, Problem{Title: "a status cannot be parsed", Object: k.String(), Message: err.Error(), Fix: "Use the aetherctl of the installed version."})
				continue
			}
			parsed[string(d.Status)] = parts
		}
		x.parts[k] = parts
		for _, f := range printer.Faults(parts) {
			x.faults = append(x.faults, codes.problemOf(k, f))
		}
	}
	return x
}

// objectIndex is the result of an analysis, prepared for the views.
type objectIndex struct {
	Objects
	routes   []trace.RouteSpec
	services []object.Key // sorted
	findings []Problem
	unready  []object.Key                // see unreadyServices
	blocked  map[object.Key][]object.Key // see trace.Blocked
	expired  map[object.Key][]object.Key // see expiredByRoute
	stored   *documentIndex              // empty unless the user may read only one namespace
	// gateways computes its result on the first call. The caller must not hold graph.
	gateways func() map[object.Key][]trace.ListenerInfo

	graph sync.Mutex // guards the routing graph of Translation, which computes results on demand
}

func (c *Console) loadObjects(ctx context.Context, _ *objectIndex) (*objectIndex, error) {
	c.status.await(ctx, statusLead) // the status is enough for a first page, so it gets the processors first
	o, err := c.source.objects(ctx)
	if err != nil {
		return nil, err
	}
	x := &objectIndex{Objects: o, routes: trace.RouteSpecs(o.Translation), findings: newCatalog().problemsOf(o.Translation.Findings)}
	x.unready = unreadyServices(o.Translation.Findings)
	x.blocked = trace.Blocked(o.Translation)
	x.gateways = sync.OnceValue(func() map[object.Key][]trace.ListenerInfo {
		x.graph.Lock()
		defer x.graph.Unlock()
		return trace.DescribeGateways(o.Translation)
	})
	x.expired = x.expiredByRoute()
	x.stored, err = parseStored(o.Translation.Config.Stored)
	if err != nil {
		return nil, err
	}
	x.services = slices.DeleteFunc(slices.Collect(maps.Keys(o.Translation.Objects)), func(k object.Key) bool {
		return k.Kind != object.Service || o.Translation.Stubs[k]
	})
	slices.SortFunc(x.services, object.Key.Compare)
	return x, nil
}

// isUnread reports whether the analysis lacks an object that may exist.
func (o *objectIndex) isUnread(k object.Key) bool {
	t := o.Translation
	return t.Documents[k] == nil && (t.Stubs[k] || !t.Config.Lists(k.Kind, k.Namespace))
}

// readObjects is like read, and also reports the kinds and settings that the user may not see.
func (c *Console) readObjects(ctx context.Context, p *page, lacks string) *objectIndex {
	o := read(ctx, p, c.objects, lacks)
	if o == nil {
		return nil
	}
	if c.recovered != nil {
		c.recovered.want()
	}
	noteUnlisted(p, o.Translation.Config)
	for _, text := range o.Warnings {
		p.note(warning, "%s", sentence(text))
	}
	return o
}

func noteUnlisted(p *page, c analyze.Config) {
	if c.IsPartial() {
		p.note(warning, "With your permissions, %s. The page does not reflect them.", c.Gaps())
		return
	}
	if c.Unlisted[object.Service] != "" {
		p.note(warning, "If you may read only one namespace, start the console with --namespace.")
	}
	byReason := map[string][]string{}
	for kind, why := range c.Unlisted {
		byReason[why] = append(byReason[why], string(kind))
	}
	for _, why := range slices.Sorted(maps.Keys(byReason)) {
		slices.Sort(byReason[why])
		p.note(warning, "The page does not reflect objects of the kind %s: %s.", report.Abbreviate(byReason[why]), why)
	}
}

// parseStored parses the statuses that the API server has returned with the routes, Gateways and policies.
func parseStored(objects map[object.Key]object.Object) (*documentIndex, error) {
	var s Status
	for k, o := range objects {
		if k.Kind != object.Gateway && !isRoute(k.Kind) && !isPolicy(k.Kind) {
			continue
		}
		status, err := fieldOf(o, "status")
		if err != nil {
			return nil, fmt.Errorf("encode the status of %s: %w", k, err)
		}
		s.Documents = append(s.Documents, inspect.StatusDocument{Kind: string(k.Kind), Namespace: k.Namespace, Name: k.Name, Status: status})
	}
	return parseDocuments(s), nil
}

// fieldOf returns a top-level field of an object as JSON.
func fieldOf(o object.Object, name string) ([]byte, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, err
	}
	return json.Marshal(fields[name])
}
