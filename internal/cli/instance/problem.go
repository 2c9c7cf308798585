package instance

import "fmt"

// Problem holds the fields of a source.Problem that the status command prints.
type Problem struct {
	File     string   `json:"file,omitempty"`
	Document int      `json:"document,omitempty"`
	Object   string   `json:"object"`
	Path     string   `json:"path"`
	Message  string   `json:"message"`
	Severity string   `json:"severity"`
	Code     string   `json:"code,omitempty"`
	Affects  []string `json:"affects,omitempty"`
}

// The JSON values of source.Ignored and source.Warning.
const (
	Ignored = "Ignored"
	Warning = "Warning"
)

// concerns returns the object that has the problem and the objects that it affects.
func (p Problem) concerns() []string { return append([]string{p.Object}, p.Affects...) }

// String formats the location and the message on one line.
func (p Problem) String() string {
	s := p.File
	if s == "" && p.Object == "" {
		s = "manifest directory"
	}
	if p.Document > 0 {
		s += fmt.Sprintf(" (document %d)", p.Document)
	}
	for _, more := range []string{p.Object, p.Path, p.Message} {
		switch {
		case more == "":
		case s == "":
			s = more
		default:
			s += ": " + more
		}
	}
	return s
}
