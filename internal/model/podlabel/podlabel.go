// Package podlabel classifies the labels that Kubernetes and workload controllers add to a pod, by their keys.
package podlabel

import "strings"

// Scope names the pods of a workload that share the value of a label.
type Scope int

// The scopes of labels.
const (
	Workload Scope = iota // not generated: all pods have the value of the template
	Revision              // changes with a rollout
	Run                   // belongs to one run of a Job, or to a part of it
	Replica               // differs between the pods of a revision
)

const jobName = "job-name"

// generated omits the prefixes, because Kubernetes sets several labels with and without one, and other controllers
// use the same names under their own.
var generated = map[string]Scope{
	"controller-revision-hash": Revision,
	"pod-template-generation":  Revision,
	"controller-uid":           Run,
	"job-completion-index":     Run,
	jobName:                    Run,
	"pod-index":                Replica,
	"pod-name":                 Replica,
}

// ScopeOf returns the scope of a label.
func ScopeOf(key string) Scope {
	name := key[strings.LastIndex(key, "/")+1:]
	switch {
	case strings.HasSuffix(name, "pod-template-hash"): // includes rollouts-pod-template-hash of Argo Rollouts
		return Revision
	case strings.HasPrefix(key, "topology.kubernetes.io/"): // copied from the pod's node
		return Replica
	case name == jobName && !IsJobName(key): // an operator's job can outlast its runs
		return Workload
	}
	return generated[name]
}

// IsGenerated reports whether a label differs between the revisions, runs or replicas of a workload. The workload's
// manifest lacks such a label, and a selector for all its pods must omit it.
func IsGenerated(key string) bool { return ScopeOf(key) != Workload }

// IsJobName reports whether a label holds the name of the pod's Job. It lasts if no controller generates that name.
func IsJobName(key string) bool { return key == jobName || key == "batch.kubernetes.io/"+jobName }
