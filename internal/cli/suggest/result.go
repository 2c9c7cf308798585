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

// maxNotes limits the lines of one list.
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

func (n notes) lines(prefix string) (text string) {
	for i, line := range slices.Sorted(maps.Keys(n)) {
		if i == maxNotes {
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

	plaintext, idle, unobserved, skipped, incomplete notes
}

type document struct {
	notes  notes
	object metav1.Object
}

// Result returns the policies for a period.
func (s *Survey) Result(from, to time.Time) *Result {
	r := &Result{namespace: s.namespace, from: from, to: to, plaintext: notes{}, idle: notes{}, unobserved: notes{}, skipped: notes{}, incomplete: notes{}}
	for _, gap := range s.incomplete() {
		r.incomplete.add("%s", gap)
	}
	taken := maps.Clone(s.Enforced)
	for _, w := range s.workloads(r) {
		var calls []observe.Call
		var outside []observe.Outside
		for _, p := range w.pods {
			calls, outside = append(calls, p.Calls...), append(outside, p.Outside...)
			r.addPlaintext(s, w.String(), p)
		}
		meta, in, out := metav1.ObjectMeta{Namespace: s.namespace, Name: freeName(w.owners[0].name, taken)}, notes{}, notes{}
		access := &configv1.AccessPolicy{TypeMeta: typeOf("AccessPolicy"), ObjectMeta: meta, Spec: configv1.AccessPolicySpec{
			PodSelector: w.owners[0].selector, Mode: configv1.PolicyModeAudit, Rules: accessRules(calls, s.trustDomain, in),
		}}
		egress := &configv1.EgressPolicy{TypeMeta: typeOf("EgressPolicy"), ObjectMeta: meta, Spec: configv1.EgressPolicySpec{
			PodSelector: w.owners[0].selector, Mode: configv1.PolicyModeAudit, Allow: egressRules(outside, out),
		}}
		if len(access.Spec.Rules) == 0 {
			r.idle.add("%s", w)
			in.add("%s accepted no call that a rule could name, so this policy allows none.", w)
		}
		if len(egress.Spec.Allow) == 0 {
			out.add("%s reached nothing outside the cluster, so this policy allows nothing there.", w)
		}
		s.noteOverlap(w, podpolicy.Compile(access, "", s.trustDomain), in)
		r.documents = append(r.documents, document{in, access}, document{out, egress})
	}
	return r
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

func (r *Result) addPlaintext(s *Survey, workload string, p observe.Pod) {
	for _, c := range p.Plaintext {
		who := c.Source.String()
		if pod := s.Callers[c.Source]; pod != "" {
			who = fmt.Sprintf("pod %s (%s)", pod, who)
		}
		r.plaintext.add("%s called port %d of %s", who, c.Port, workload)
	}
}

// Summary returns the period, and all that the policies do not cover.
func (r *Result) Summary() string {
	text := fmt.Sprintf("Suggested %d policies in audit mode for namespace %s.\n", len(r.documents), r.namespace) +
		fmt.Sprintf("They cover only the period from %s to %s (%s).\n", stamp(r.from), stamp(r.to), r.to.Sub(r.from).Round(time.Second)) +
		"Calls at other times are missing, and so are requests that had not ended, such as open gRPC streams and WebSockets.\n"
	for _, list := range []struct {
		title string
		notes notes
	}{
		{"These callers had no identity. Enforced AccessPolicies will refuse them until they join the mesh:", r.plaintext},
		{"These workloads saw no call with an identity, so their AccessPolicies allow none:", r.idle},
		{"These pods are outside the mesh, or their agent was not read. Their traffic is missing:", r.unobserved},
		{"These workloads have no policy:", r.skipped},
		{"INCOMPLETE. Traffic may be missing:", r.incomplete},
	} {
		if len(list.notes) > 0 {
			text += "\n" + list.title + "\n" + list.notes.lines("  ")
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
		b.WriteString("---\n" + d.notes.lines("# ") + string(text))
	}
	return b.String(), nil
}
