package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/remote"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/model/fleet"
	"aether.io/aether/internal/process/inspect"
)

// replicas lists the controller replicas. It is empty in standalone mode, and for an older controller.
func (i *instance) replicas(ctx context.Context) ([]fleet.Replica, error) {
	list := []fleet.Replica{}
	if i.cluster == nil {
		return list, nil
	}
	if err := i.controller.Get(ctx, inspect.ReplicasPath, &list); err != nil && !errors.Is(err, inspect.ErrNoPage) {
		return nil, err
	}
	return list, nil
}

// askOthers reads a page that covers only one replica from each working replica that has not been queried
// yet. It calls each with the result or the error.
func askOthers[T any](ctx context.Context, i *instance, replicas []fleet.Replica, path string, each func(replica string, page T, err error)) {
	for _, r := range replicas {
		if r.Self || !r.Ready && !r.Connected {
			continue
		}
		var page T
		c := i.cluster.PodClient(remote.Pod{Namespace: i.cluster.Namespace(), Name: r.Name})
		err := c.Get(ctx, path, &page)
		c.Close()
		each(r.Name, page, err)
	}
}

// addReplicaProblems adds the problems that only another replica reports, and the replicas whose state is
// unknown.
func (f *findings) addReplicaProblems(ctx context.Context, i *instance) {
	known := map[string]bool{}
	for _, p := range f.problems {
		known[p.String()] = true
	}
	askOthers(ctx, i, f.replicas, inspect.ProblemsPath, func(replica string, list []problem, err error) {
		if err != nil {
			f.unseen = append(f.unseen, fmt.Sprintf("replica %s: cannot read its problems: %v", replica, err))
		}
		for _, p := range list {
			if !known[p.String()] {
				known[p.String()] = true
				p.Message += " (reported by replica " + replica + ")"
				f.problems = append(f.problems, p)
			}
		}
	})
	f.unseen = append(f.unseen, silentReplicas(f.replicas)...)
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
			lines = append(lines, r.Name+": serves "+printer.Plural(len(served), "client"))
		case r.Ready:
			lines = append(lines, r.Name+": does not report")
		default:
			lines = append(lines, r.Name+": not ready")
		}
	}
	return lines
}

// proxies lists the proxies of all replicas. It warns on stderr if the list may be incomplete.
func (i *instance) proxies(ctx context.Context, stderr io.Writer) ([]fleet.Proxy, error) {
	var list []fleet.Proxy
	if err := i.controller.Get(ctx, inspect.ProxiesPath, &list); err != nil {
		return nil, err
	}
	replicas, err := i.replicas(ctx)
	for _, line := range silentReplicas(replicas) {
		fmt.Fprintln(stderr, "warning: "+printer.OneLine(line))
	}
	return list, err
}

// identity returns the CA and the certificate requests of all replicas, oldest first. It warns on stderr
// about each replica whose requests are missing.
func (i *instance) identity(ctx context.Context, stderr io.Writer) (inspect.Identity, error) {
	var v inspect.Identity
	if err := i.controller.Get(ctx, inspect.IdentityPath, &v); err != nil {
		return v, err
	}
	replicas, err := i.replicas(ctx)
	askOthers(ctx, i, replicas, inspect.IdentityPath, func(replica string, other inspect.Identity, err error) {
		if err != nil {
			fmt.Fprintf(stderr, "warning: replica %s: cannot read its certificate requests: %v\n", replica, err)
		}
		v.Issued = append(v.Issued, other.Issued...)
	})
	slices.SortStableFunc(v.Issued, func(a, b inspect.Issuance) int { return a.At.Compare(b.At) })
	return v, err
}

func replicaTable(w io.Writer, list []fleet.Replica) {
	if len(list) == 0 {
		fmt.Fprintln(w, "this controller does not list replicas")
		return
	}
	row(w, "REPLICA", "READY", "CONNECTED", "ROOTS", "SIGNER", "ERROR")
	for _, r := range list {
		row(w, r.Name, strconv.FormatBool(r.Ready), strconv.FormatBool(r.Connected), strconv.Itoa(len(r.Trust.Roots)), short(r.Trust.SignerKeyID), printer.OneLine(r.Error))
	}
}
