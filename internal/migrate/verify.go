package migrate

import (
	"slices"
	"strings"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/routing/podpolicy"
)

// verify checks the output as an API server and the analysis would. It closes the subjects whose access checks would
// be lost, and repeats until no further subject closes.
func (c *Conversion) verify(converters Converters) error {
	before, err := c.analyze(converters, nil)
	if err != nil {
		return err
	}
	for {
		c.denyClosed()
		if err := c.dropInvalid(); err != nil {
			return err
		}
		after, err := c.analyze(converters, c.printed())
		if err != nil {
			return err
		}
		for _, f := range after {
			c.closeIneffective(f)
		}
		if !slices.ContainsFunc(c.subjects, (*Subject).needsDenial) {
			c.addFindings(before, after)
			return c.shortenOutputs()
		}
	}
}

func (s *Subject) needsDenial() bool { return s.closed && !s.denied }

func (c *Conversion) denyClosed() {
	for _, s := range c.subjects {
		if s.needsDenial() {
			s.deny()
		}
	}
}

func (c *Conversion) shortenOutputs() (err error) {
	for _, out := range c.outputs {
		out.annotate()
		out.object, err = shorten(out.key, out.object)
		if err != nil {
			return err
		}
	}
	return nil
}

// dropInvalid removes the objects that an API server would reject, and closes their subjects.
func (c *Conversion) dropInvalid() error {
	var invalid []*output
	for _, out := range c.outputs {
		problem, err := c.problem(out.object)
		if err != nil {
			return err
		}
		if problem == "" {
			continue
		}
		invalid = append(invalid, out)
		for _, s := range out.subjects {
			s.Close("", "the result would be invalid: %s", problem)
		}
	}
	c.denyClosed()
	for _, out := range invalid {
		if c.byKey[out.key] == out {
			c.drop(out)
		}
	}
	return c.shortenOutputs()
}

// SelectedLabels returns the sorted keys of the labels that the selector of a policy for pods reads.
func SelectedLabels(policy object.Object) (keys []string) {
	requirements, _ := podpolicy.Compile(policy, "", "").Selector.Requirements()
	for _, r := range requirements {
		keys = append(keys, r.Key())
	}
	return keys
}

// problem returns why an API server would reject an object, or why it would stop selecting its pods.
func (c *Conversion) problem(o object.Object) (string, error) {
	if d, _ := routing.Describe(KindOf(o)); d.SelectsPods() {
		keys := SelectedLabels(o)
		if i := slices.IndexFunc(keys, foreign.IsInjectedLabel); i >= 0 {
			return "pods lose the label " + keys[i] + " together with their sidecar; select them by other labels", nil
		}
	}
	return c.Config.Problem([]object.Object{o})
}

// closeIneffective closes the subjects of a policy that would not apply, or the subject of a lost protection.
func (c *Conversion) closeIneffective(f analyze.Finding) {
	if f.Severity != code.Error {
		return
	}
	if s := c.subjectOf(f.Origin); s != nil && !s.closed && c.isSelected(s) {
		s.Close(f.Path, "%s (%s)", f.Message, f.Code)
	}
	if out := c.byKey[f.Key]; out != nil && denialOf(out.object) != nil && f.Code != code.PlaintextClosed {
		for _, s := range out.subjects {
			s.Close("", "%s", describeFinding(f))
		}
	}
}

func (c *Conversion) subjectOf(o foreign.Origin) *Subject {
	if s := c.index[subjectKey{Origin: o}]; s != nil || o.Product == "" {
		return s
	}
	return c.subject(subjectKey{o, true})
}

func (c *Conversion) outputOf(name string) *output {
	k, _ := object.ParseKey(name) // No output has the zero key.
	return c.byKey[k]
}

func describeFinding(f analyze.Finding) string {
	return strings.TrimSuffix(f.Object+": "+f.Path, ": ") + ": " + f.Message + " (" + string(f.Code) + ")"
}

// inheritedWarnings describe the original configuration, or a rule that only makes its pods strict.
var inheritedWarnings = []code.ID{code.NoRoutes, code.CertificateExpiring, code.CertificateHost, code.PolicyDropsChecks, code.AccessExcludesAll}

// addFindings reports the findings for the output, and the errors that the output causes in other objects.
func (c *Conversion) addFindings(before, after []analyze.Finding) {
	known := map[string]bool{}
	for _, f := range before {
		known[describeFinding(f)] = true
	}
	for _, f := range after {
		switch out := c.byKey[f.Key]; {
		case f.Severity == code.Info, slices.Contains(inheritedWarnings, f.Code):
		case f.Code == code.ProtectionUnknown:
		case f.Origin.Product != "":
			c.addForeignFinding(c.subjectOf(f.Origin), f)
		case out != nil:
			for _, s := range out.subjects {
				s.Note(Severity(f.Severity), "", "%s", describeFinding(f))
			}
		case !known[describeFinding(f)]:
			c.Note(Severity(f.Severity), "with the result applied, %s", describeFinding(f))
		}
	}
}

// addForeignFinding handles an object of a product that the analysis still reports. A route is withheld if no denial
// can protect it. An object that needs no replacement is recorded on its targets, so that the analysis accepts it.
func (c *Conversion) addForeignFinding(s *Subject, f analyze.Finding) {
	lost := f.Code == code.ProtectionLost
	if lost {
		s.required = true
		s.Unsupported(f.Path, "%s (%s)", f.Message, f.Code)
	}
	for _, name := range f.Affects {
		switch out := c.outputOf(name); {
		case out == nil:
		case lost && out.serves():
			c.drop(out)
			out.subjects[0].Unsupported("", "%s is not printed, because Aether would serve it without the checks of %s", out.key, s.Key)
		case f.Code == code.NoEffect && VerdictOf(s.Section) != analyze.Unsupported:
			s.Share(out.object)
		}
	}
}
