package compare

import (
	"cmp"
	"slices"
)

// Verdict is the outcome for one request.
type Verdict string

// Values of Verdict.
const (
	Same      Verdict = "same"
	Different Verdict = "different"
	Unknown   Verdict = "unknown"
)

// Kind is the subject of a difference.
type Kind string

// Values of Kind.
const (
	Authentication Kind = "authentication" // OLD restricts the request, and NEW does not
	Status         Kind = "status"
	Redirect       Kind = "redirect"
	Certificate    Kind = "certificate"
	Cookie         Kind = "cookie"
	Header         Kind = "header"
	Protocol       Kind = "protocol"
)

// Compare orders kinds from the most serious.
func (k Kind) Compare(other Kind) int {
	order := []Kind{Authentication, Status, Redirect, Certificate, Cookie, Header, Protocol}
	return cmp.Compare(slices.Index(order, k), slices.Index(order, other))
}

// Difference is one part of a response that differs between the addresses.
type Difference struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name,omitempty"` // such as the name of the header
	Old  string `json:"old"`
	New  string `json:"new"`
}

// Result is the comparison of one request.
type Result struct {
	Request     Request      `json:"request"`
	Verdict     Verdict      `json:"verdict"`
	Differences []Difference `json:"differences,omitempty"` // the most serious first
	Message     string       `json:"message,omitempty"`     // why the request, or a part of the response, was not compared
	Varying     []string     `json:"varying,omitempty"`     // parts that both addresses send, with changing values
	Denied      bool         `json:"denied,omitempty"`      // both addresses denied the request

	notFound bool // both addresses answered 404
	served   bool // an address gave a response other than 404 or a failure
}

// LostAuthentication reports whether OLD restricts the request, and NEW does not.
func (result *Result) LostAuthentication() bool {
	return len(result.Differences) > 0 && result.Differences[0].Kind == Authentication
}

// Report is the outcome of a plan.
type Report struct {
	Summary     Summary  `json:"summary"`
	Interrupted bool     `json:"interrupted,omitempty"`
	Results     []Result `json:"results"`
	Gaps        []Gap    `json:"gaps"`
}

// Summary counts the verdicts.
type Summary struct {
	Same               int `json:"same"`
	Different          int `json:"different"`
	LostAuthentication int `json:"lostAuthentication"` // a part of Different
	Unknown            int `json:"unknown"`            // includes the gaps
}

// NewReport counts the results, and sorts them from the most serious. A rule that gave only 404 becomes unknown.
func NewReport(results []Result, gaps []Gap) Report {
	report := Report{Results: slices.Clone(results), Gaps: gaps, Summary: Summary{Unknown: len(gaps)}}
	markUnserved(report.Results)
	order := []Verdict{Different, Unknown, Same}
	slices.SortStableFunc(report.Results, func(a, b Result) int {
		if a.Verdict == Different && b.Verdict == Different {
			return a.Differences[0].Kind.Compare(b.Differences[0].Kind)
		}
		return cmp.Compare(slices.Index(order, a.Verdict), slices.Index(order, b.Verdict))
	})
	for _, r := range report.Results {
		switch r.Verdict {
		case Same:
			report.Summary.Same++
		case Unknown:
			report.Summary.Unknown++
		case Different:
			report.Summary.Different++
			if r.LostAuthentication() {
				report.Summary.LostAuthentication++
			}
		}
	}
	return report
}
