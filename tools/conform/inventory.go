package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"aether.io/aether/test/cluster"
)

// cleanupTimeout limits the wait for a run's pods and namespaces to finish terminating.
const cleanupTimeout = 3 * time.Minute

// kinds lists the resources that a run could leak. Pods are listed separately with their restart
// counts, so that a crash during the run is detected.
const kinds = "namespaces,services,deployments,replicasets,daemonsets,serviceaccounts,configmaps,secrets," +
	"poddisruptionbudgets,horizontalpodautoscalers,gatewayclasses,gateways,listenersets," +
	"httproutes,grpcroutes,tlsroutes,tcproutes,udproutes,backendtlspolicies,referencegrants"

const (
	eachObject = `jsonpath={range .items[*]}{.kind} {.metadata.namespace}/{.metadata.name} {.metadata.finalizers}{"\n"}{end}`
	eachPod    = `jsonpath={range .items[*]}{.kind} {.metadata.namespace}/{.metadata.name} starts {.status.initContainerStatuses[*].restartCount} {.status.containerStatuses[*].restartCount}{"\n"}{end}`
)

// inventory returns a sorted list of the objects that a run could leak or change.
func inventory(ctx context.Context, c cluster.Cluster) ([]string, error) {
	var out []string
	for _, ask := range [][]string{{kinds, eachObject}, {"pods", eachPod}} {
		text, err := c.Kubectl(ctx, "", "get", ask[0], "--all-namespaces", "--output="+ask[1])
		if err != nil {
			return nil, err
		}
		out = append(out, strings.FieldsFunc(text, func(r rune) bool { return r == '\n' })...)
	}
	slices.Sort(out)
	return out, nil
}

// awaitInventory waits until the cluster's inventory equals before.
func awaitInventory(ctx context.Context, c cluster.Cluster, before []string) error {
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		now, err := inventory(ctx, c)
		if err != nil {
			return fmt.Errorf("list remaining objects: %w", err)
		}
		added, missing := without(now, before), without(before, now)
		if len(added) == 0 && len(missing) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the run changed the cluster\nleaked:\n  %s\nmissing:\n  %s", strings.Join(added, "\n  "), strings.Join(missing, "\n  "))
		case <-tick.C:
		}
	}
}

// without returns the elements of list that are not in other.
func without(list, other []string) []string {
	return slices.DeleteFunc(slices.Clone(list), func(s string) bool { return slices.Contains(other, s) })
}
