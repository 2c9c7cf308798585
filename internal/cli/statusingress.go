package cli

import (
	"slices"
	"strings"

	"aether.io/aether/internal/cli/printer"
	"aether.io/aether/internal/cli/slice"
	"aether.io/aether/internal/model/object"
)

// withIngressNotes adds the findings about Ingresses that are not problems to the ignored ones: settings that have no
// or another effect, and Ingresses of classes that Aether does not serve.
func (f findings) withIngressNotes() findings {
	f.problems = slices.Clone(f.problems)
	note := func(name, text string) {
		f.problems = append(f.problems, problem{Object: name, Message: text, Severity: ignored})
	}
	for _, d := range f.docs {
		for _, text := range printer.Notes(d) {
			note(printer.ObjectName(d), text)
		}
	}
	isIngress := func(name string) bool { return strings.HasPrefix(name, string(object.Ingress)+"/") }
	for _, name := range slice.Filter(f.idle, isIngress) {
		note(name, printer.NoEffectReason(name, nil))
	}
	f.idle = slices.DeleteFunc(slices.Clone(f.idle), isIngress)
	return f
}
