package instance

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/model/scope"
	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/inspect"
)

// Replicas lists the controller replicas. It is empty in standalone mode, and for an older controller.
func (i *Instance) Replicas(ctx context.Context) ([]fleet.Replica, error) {
	list := []fleet.Replica{}
	if i.Cluster == nil {
		return list, nil
	}
	if err := i.Controller.Get(ctx, inspect.ReplicasPath, &list); err != nil && !errors.Is(err, inspect.ErrNoPage) {
		return nil, err
	}
	return list, nil
}

// askOthers reads a page that covers only one replica from each working replica that has not been queried
// yet. It calls each with the result or the error.
func askOthers[T any](ctx context.Context, i *Instance, replicas []fleet.Replica, path string, each func(replica string, page T, err error)) {
	for _, r := range replicas {
		if r.Self || !r.Ready && !r.Connected {
			continue
		}
		var page T
		c := i.Cluster.PodClient(remote.Pod{Namespace: i.Cluster.Namespace(), Name: r.Name})
		err := c.Get(ctx, path, &page)
		c.Close()
		each(r.Name, page, err)
	}
}

// addReplicaProblems adds the problems that only another replica reports, and the replicas whose state is
// unknown.
func (f *Findings) addReplicaProblems(ctx context.Context, i *Instance) {
	known := map[string]bool{}
	for _, p := range f.Problems {
		known[p.String()] = true
	}
	askOthers(ctx, i, f.replicas, inspect.ProblemsPath, func(replica string, list []Problem, err error) {
		if err != nil {
			f.Unseen = append(f.Unseen, fmt.Sprintf("replica %s: cannot read its problems: %v", replica, err))
		}
		for _, p := range list {
			if !known[p.String()] {
				known[p.String()] = true
				p.Message += " (reported by replica " + replica + ")"
				f.Problems = append(f.Problems, p)
			}
		}
	})
	f.Unseen = append(f.Unseen, silentReplicas(f.replicas)...)
}

// silentReplicas describes the ready replicas that fail to report their proxies.
func silentReplicas(replicas []fleet.Replica) []string {
	var lines []string
	for _, r := range replicas {
		if r.Ready && !r.Connected && r.Error != "" {
			lines = append(lines, fmt.Sprintf("replica %s: the state of its proxies is unknown: %s", r.Name, r.Error))
		}
	}
	return lines
}

// replicaLines describes each replica and the number of proxies and agents that it serves.
func replicaLines(replicas []fleet.Replica, proxies []fleet.Proxy) []string {
	var lines []string
	for _, r := range replicas {
		served := slice.Filter(proxies, func(p fleet.Proxy) bool { return p.Connected && p.Replica == r.Name })
		switch {
		case r.Connected:
			lines = append(lines, r.Name+": serves "+plural.Count(len(served), "client"))
		case r.Ready:
			lines = append(lines, r.Name+": does not report")
		default:
			lines = append(lines, r.Name+": not ready")
		}
	}
	return lines
}

// Proxies lists the proxies and agents of all replicas. Each warning names a replica whose clients are missing.
func (i *Instance) Proxies(ctx context.Context) (list []fleet.Proxy, warnings []string, err error) {
	if err := i.Controller.Get(ctx, inspect.ProxiesPath, &list); err != nil {
		return nil, nil, err
	}
	replicas, err := i.Replicas(ctx)
	return list, silentReplicas(replicas), err
}

// Identity returns the CA and the certificate requests of all replicas, oldest first. Each warning names
// a replica whose requests are missing.
func (i *Instance) Identity(ctx context.Context) (v inspect.Identity, warnings []string, err error) {
	if err := i.Controller.Get(ctx, inspect.IdentityPath, &v); err != nil {
		return v, nil, err
	}
	replicas, err := i.Replicas(ctx)
	askOthers(ctx, i, replicas, inspect.IdentityPath, func(replica string, other inspect.Identity, err error) {
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("replica %s: cannot read its certificate requests: %v", replica, err))
		}
		v.Issued = append(v.Issued, other.Issued...)
	})
	slices.SortStableFunc(v.Issued, func(a, b inspect.Issuance) int { return a.At.Compare(b.At) })
	return v, warnings, err
}

// IsAgent reports whether a client of the controller is an agent of the mesh.
func IsAgent(p fleet.Proxy) bool { return p.ScopeName == scope.Mesh().String() }

// Resources lists the resources that the controller sends to proxies and agents.
func (i *Instance) Resources(ctx context.Context) (list []inspect.Resource, err error) {
	err = i.Controller.Get(ctx, inspect.ResourcesPath, &list)
	return list, err
}
