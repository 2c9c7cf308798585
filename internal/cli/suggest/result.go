package suggest

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/mesh/observe"
	"aether.io/aether/internal/routing/podpolicy"
)

// maxNotes limits the lines of one list in the summary. A policy keeps all its comments, which explain what it opens.
const maxNotes = 50

// notes is a set of lines for the reader.
type notes map[string]bool

// add keeps only printable ASCII, because a line can quote a caller, and must not end its YAML comment.
func (n notes) add(format string, args ...any) {
	n[strings.Map(func(r rune) rune {
		if r < ' ' || r > '~' {
			return '?'
		}
		return r
	}, fmt.Sprintf(format, args...))] = true
}

func (n notes) lines(prefix string, limit int) (text string) {
	for i, line := range n.sorted() {
		if i == limit {
			return text + fmt.Sprintf("%sand %d more\n", prefix, len(n)-i)
		}
		text += prefix + line + "\n"
	}
	return text
}

// Result holds the suggested policies, and the limits of what was seen.
type Result struct {
	namespace string
	from, to  time.Time
	documents []document

	opened, refused, unnamed, idle, unobserved, skipped, incomplete notes
}

type document struct {
	notes  notes
	object metav1.Object
}

func newResult(namespace string) *Result {
	return &Result{
		namespace: namespace, opened: notes{}, refused: notes{}, unnamed: notes{}, idle: notes{}, unobserved: notes{}, skipped: notes{}, incomplete: notes{},
	}
}

// Result returns the policies for a period.
func (s *Survey) Result(from, to time.Time) *Result {
	r := newResult(s.namespace)
	r.from, r.to = from, to
	for _, gap := range s.incomplete() {
		r.incomplete.add("%s", gap)
	}
	taken := maps.Clone(s.Enforced)
	workloads := s.workloads(r)
	opened := s.openedPorts(workloads)
	for _, w := range workloads {
		meta := metav1.ObjectMeta{Namespace: s.namespace, Name: freeName(w.owners[0].name, taken)}
		r.addAccess(s, w, meta, opened[w])
		r.addEgress(s, w, meta)
	}
	return r
}

func (r *Result) addAccess(s *Survey, w *workload, meta metav1.ObjectMeta, opened []configv1.PlaintextPort) {
	seen, n := w.traffic(), notes{}
	open := s.cluster.plaintextPorts(seen.Plaintext, n)
	rules := s.cluster.accessRules(seen.Calls, opened, n)
	if len(rules) == 0 && len(open) > 0 {
		rules = append(rules, IsolatingRule(open))
		n.add("The Allow rule allows no more than plaintextPorts. Without it, the policy would not restrict the other ports in the mesh.")
	}
	policy := &configv1.AccessPolicy{TypeMeta: typeOf("AccessPolicy"), ObjectMeta: meta, Spec: configv1.AccessPolicySpec{
		PodSelector: w.owners[0].selector, Mode: configv1.PolicyModeAudit, Rules: rules, PlaintextPorts: open,
	}}
	if len(rules) == 0 {
		r.idle.add("%s", w)
		n.add("%s accepted no call that a rule could name, so this policy allows none.", w)
	}
	r.addPlaintext(s.cluster, w.String(), seen.Plaintext, open)
	s.noteOverlap(w, podpolicy.Compile(policy, "", s.cluster.settings.TrustDomain), n)
	r.documents = append(r.documents, document{n, policy})
}

func (r *Result) addEgress(s *Survey, w *workload, meta metav1.ObjectMeta) {
	n := notes{}
	d := s.cluster.destinations(w.traffic().Outside, s.hints(w), n)
	rules := egressRules(d.list, n)
	if len(rules) == 0 {
		n.add("%s reached nothing outside the cluster, so this policy allows nothing there.", w)
	}
	for _, address := range d.unnamed {
		r.unnamed.add("%s called %s", w, address)
	}
	r.documents = append(r.documents, document{n, &configv1.EgressPolicy{TypeMeta: typeOf("EgressPolicy"), ObjectMeta: meta, Spec: configv1.EgressPolicySpec{
		PodSelector: w.owners[0].selector, Mode: configv1.PolicyModeAudit, Allow: rules, AllowClusterPods: d.pods,
	}}})
}

func typeOf(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: configv1.GroupVersion().String(), Kind: kind}
}

// freeName returns a name that is not taken, and takes it.
func freeName(workload string, taken map[string]bool) string {
	const maxBase = 230
	base := strings.TrimRight(workload[:min(len(workload), maxBase)], "-.") + "-suggested"
	name := base
	for i := 2; taken[name]; i++ {
		name = fmt.Sprint(base, "-", i)
	}
	taken[name] = true
	return name
}

func (s *Survey) noteOverlap(w *workload, policy podpolicy.Policy, n notes) {
	for _, pod := range s.pods {
		if !policy.Selects(pod.Labels) {
			continue
		}
		if o := s.ownerOf(pod); !slices.ContainsFunc(w.owners, func(own owner) bool { return own.String() == o.String() }) {
			n.add("The selector also matches the pods of %s, which therefore get these rules and the next EgressPolicy too.", o)
		}
	}
}

func (r *Result) addPlaintext(c *Cluster, workload string, callers []observe.Plaintext, open []configv1.PlaintextPort) {
	for _, p := range callers {
		list := r.refused
		if opens(open, uint32(p.Port)) {
			list = r.opened
		}
		list.add("%s called port %d of %s", c.Describe(p.Source), p.Port, workload)
	}
}

// Summary returns the period, and all that the policies do not cover.
func (r *Result) Summary() string {
	text := fmt.Sprintf("Suggested %d policies in audit mode for namespace %s.\n", len(r.documents), r.namespace) +
		fmt.Sprintf("They cover only the period from %s to %s (%s).\n", stamp(r.from), stamp(r.to), r.to.Sub(r.from).Round(time.Second)) +
		"Calls at other times are missing.\n"
	for _, list := range []struct {
		title string
		notes notes
	}{
		{"These callers had no identity, so plaintextPorts opens their ports to every address:", r.opened},
		{"These callers had no identity. Enforced AccessPolicies will refuse them until they join the mesh:", r.refused},
		{"NO HOSTNAME is known for these addresses, so a failover would be denied. Before you enforce, run this command again,\n" +
			"and restart each workload while it watches (kubectl rollout restart), so that it sees the DNS answers:", r.unnamed},
		{"These workloads saw no call with an identity, so their AccessPolicies allow none:", r.idle},
		{"These pods are outside the mesh, or their agent was not read. Their traffic is missing:", r.unobserved},
		{"These workloads have no policy:", r.skipped},
		{"INCOMPLETE. Traffic may be missing:", r.incomplete},
	} {
		if len(list.notes) > 0 {
			text += "\n" + list.title + "\n" + list.notes.lines("  ", maxNotes)
		}
	}
	return text
}

// YAML returns the policies, with the summary as a comment.
func (r *Result) YAML() (string, error) {
	var b strings.Builder
	for line := range strings.Lines(r.Summary()) {
		b.WriteString(strings.TrimSpace("# "+line) + "\n")
	}
	for _, d := range r.documents {
		text, err := yaml.Marshal(d.object)
		if err != nil {
			return "", fmt.Errorf("encode policy %s: %w", d.object.GetName(), err)
		}
		b.WriteString("---\n" + d.notes.lines("# ", len(d.notes)) + string(text))
	}
	return b.String(), nil
}
