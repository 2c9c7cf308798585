package cli

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/workload"
)

// workloadTable prints the pods of a namespace, or of all namespaces if it is "", then their Service
// ports, and then each distinct reason in words.
func workloadTable(w io.Writer, list []workload.Pod, namespace string) {
	if len(list) == 0 {
		fmt.Fprintln(w, "no pods found in namespace "+cmp.Or(namespace, "*")+"; select another with -n, or all with -A")
		return
	}
	first := 1 // the index of the first column
	if namespace == "" {
		first = 0
	}
	columns := []string{"NAMESPACE", "POD", "NODE", "IDENTITY", "MTLS", "REASON", "POLICIES", "EGRESS"}
	if !slices.ContainsFunc(list, func(p workload.Pod) bool { return p.EgressSummary() != "" }) {
		if columns = columns[:len(columns)-1]; !slices.ContainsFunc(list, func(p workload.Pod) bool { return p.AccessSummary() != "" }) {
			columns = columns[:len(columns)-1]
		}
	}
	printer.Row(w, columns[first:]...)
	var reasons []string
	for _, p := range list {
		if p.Meshed && p.Identity == "" {
			p.Identity = "spiffe://?/ns/" + p.Namespace + "/sa/" + p.ServiceAccount
		}
		printer.Row(w, []string{p.Namespace, p.Name, p.Node, p.Identity, p.MTLS, printer.OneLine(p.Reason), p.AccessSummary(), p.EgressSummary()}[first:len(columns)]...)
		if p.Reason != "" {
			reasons = append(reasons, p.Reason+": "+p.Message)
		}
	}
	portTable(w, list, namespace == "")
	slices.Sort(reasons)
	printer.List(w, "", "Reasons", slices.Compact(reasons))
}

// portTable prints each Service port of the pods once. It prints nothing if there are none.
func portTable(w io.Writer, list []workload.Pod, withNamespace bool) {
	type namespacedPort struct {
		namespace string
		port      workload.Port
	}
	distinct := map[namespacedPort]struct{}{}
	for _, pod := range list {
		for _, port := range pod.Ports {
			distinct[namespacedPort{pod.Namespace, port}] = struct{}{}
		}
	}
	if len(distinct) == 0 {
		return
	}
	first := 1 // the index of the first column
	if withNamespace {
		first = 0
	}
	fmt.Fprintln(w)
	printer.Row(w, []string{"NAMESPACE", "SERVICE", "PORT", "CARRIED AS", "WHY"}[first:]...)
	sorted := slices.SortedFunc(maps.Keys(distinct), func(a, b namespacedPort) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.port.Service, b.port.Service),
			cmp.Compare(a.port.Port, b.port.Port), cmp.Compare(a.port.Message, b.port.Message))
	})
	for _, each := range sorted {
		p := each.port
		printer.Row(w, []string{each.namespace, p.Service, strconv.Itoa(int(p.Port)), p.CarriedAs, p.Reason + ": " + p.Message}[first:]...)
	}
}
