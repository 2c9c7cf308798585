package migrate

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/escape"
	"aether.io/aether/internal/model/object"
)

// Severity says how much a note matters.
type Severity string

// Values of Severity. They appear in JSON output and must not change.
const (
	Error   Severity = "error"   // the result must not be applied as it is
	Warning Severity = "warning" // some requests are served differently
	Info    Severity = "info"
)

// Note describes a difference, or a step for the user.
type Note struct {
	Severity Severity
	Field    string // a field of the section's subject, or empty
	Message  string
}

// Section is the result for one subject, such as an Ingress.
type Section struct {
	Subject string
	// Verdict is set for an object to convert.
	Verdict analyze.Verdict
	Notes   []Note
	// Merge is an object that is only shown, because the user must merge it into an existing one.
	Merge   []object.Object
	Objects []object.Object

	printsVerdict bool // The comments have the verdict, except for Ingresses and their controllers.
}

// Result holds the sections in the order in which their objects must be applied.
type Result []Section

// Note adds a note, unless the section has it already.
func (s *Section) Note(severity Severity, field, format string, args ...any) {
	if n := (Note{severity, field, fmt.Sprintf(format, args...)}); !slices.Contains(s.Notes, n) {
		s.Notes = append(s.Notes, n)
	}
}

// Errors returns the number of notes with the severity Error.
func (r Result) Errors() int { return r.count(Error) }

func (r Result) count(severity Severity) (n int) {
	for _, s := range r {
		for _, note := range s.Notes {
			if note.Severity == severity {
				n++
			}
		}
	}
	return n
}

// VerdictOf returns the verdict for the most severe note of the sections.
func VerdictOf(sections ...Section) analyze.Verdict {
	switch r := Result(sections); {
	case r.count(Error) > 0:
		return analyze.Unsupported
	case r.count(Warning) > 0:
		return analyze.Different
	}
	return analyze.Identical
}

// Lines returns the section's notes, and the objects to merge. No line has a line break or a control character.
func (s Section) Lines() ([]string, error) {
	var lines []string
	if s.printsVerdict {
		lines = append(lines, s.Subject+": "+string(s.Verdict))
	}
	for _, n := range s.Notes {
		lines = append(lines, strings.Join(slices.DeleteFunc([]string{string(n.Severity), s.Subject, n.Field, n.Message}, func(part string) bool { return part == "" }), ": "))
	}
	text, err := marshal(s.Merge)
	for line := range strings.Lines(string(text)) {
		lines = append(lines, "  "+strings.TrimSuffix(line, "\n"))
	}
	for i := range lines {
		lines[i] = escape.Text(lines[i])
	}
	return lines, err
}

// YAML returns the objects, each section below its notes.
func (r Result) YAML() ([]byte, error) {
	var out bytes.Buffer
	for _, s := range r {
		lines, err := s.Lines()
		if err != nil {
			return nil, err
		}
		objects, err := marshal(s.Objects)
		if err != nil {
			return nil, err
		}
		if out.Len() > 0 && len(lines)+len(objects) > 0 {
			out.WriteByte('\n')
		}
		for _, line := range lines {
			out.WriteString("# " + line + "\n")
		}
		out.Write(objects)
	}
	return out.Bytes(), nil
}

// manifest returns the fields of an object to print, without a status.
func manifest(o object.Object) (map[string]any, error) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		return nil, fmt.Errorf("encode %s/%s: %w", o.GetNamespace(), o.GetName(), err)
	}
	delete(fields, "status")
	if KindOf(o) == object.Namespace {
		delete(fields, "spec")
	}
	return fields, nil
}

// marshal returns a YAML document for each object.
func marshal(objects []object.Object) (out []byte, err error) {
	for _, o := range objects {
		fields, err := manifest(o)
		if err != nil {
			return nil, err
		}
		text, err := yaml.Marshal(fields)
		if err != nil {
			return nil, fmt.Errorf("encode %s/%s: %w", o.GetNamespace(), o.GetName(), err)
		}
		out = append(append(out, "---\n"...), text...)
	}
	return out, nil
}
