package deny

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"aether.io/aether/internal/identity/svid"
)

// ConfigMapName is the name of the denial list in the release namespace. Each line of each value is an
// entry of the form "TARGET" or "TARGET # reason". The keys only name the entries.
const ConfigMapName = "aether-denied-identities"

// MaxReason is the maximum length of a reason in characters. Longer reasons are cut.
const MaxReason = 400

// Document is the parsed ConfigMap. Its lists are sorted by name and never nil.
type Document struct {
	Entries []Entry   `json:"entries"`
	Invalid []Invalid `json:"invalid"`
}

// Entry is one denial.
type Entry struct {
	Name string `json:"name"` // the ConfigMap key; several entries may share it
	Target
	Reason   string   `json:"reason,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Matches  *Matches `json:"matches,omitempty"` // set by Review
}

// Invalid is a line that denies nothing, because it is malformed or names the controller.
type Invalid struct {
	Name    string `json:"name"` // the ConfigMap key
	Message string `json:"message"`
}

// ErrController is returned for the controller's own SPIFFE ID.
var ErrController = errors.New("the controller's own identity cannot be denied; if its key was stolen, run \"aetherctl ca rotate --now\"")

// Release identifies the installation that a list belongs to.
type Release struct {
	Namespace   string
	TrustDomain string // empty if unknown
}

// Check returns ErrController if t is the controller's ServiceAccount, in any trust domain.
func (r Release) Check(t Target) error {
	_, namespace, account := t.Account()
	return r.CheckAccount(namespace, account)
}

// CheckAccount returns ErrController for the controller's ServiceAccount.
func (r Release) CheckAccount(namespace, account string) error {
	if namespace == r.Namespace && account == svid.ControllerAccount {
		return ErrController
	}
	return nil
}

// Parse reads a ConfigMap, which is nil if it does not exist. An invalid line does not affect the others.
func (r Release) Parse(m *corev1.ConfigMap) Document {
	d := Document{Entries: []Entry{}, Invalid: []Invalid{}}
	if m == nil {
		return d
	}
	for _, name := range slices.Sorted(maps.Keys(m.Data)) {
		found := false
		for line := range strings.Lines(m.Data[name]) {
			text, reason := splitLine(line)
			if text == "" {
				continue
			}
			found = true
			t, err := ParseTarget(text)
			if err == nil {
				err = r.Check(t)
			}
			if err != nil {
				d.Invalid = append(d.Invalid, Invalid{name, err.Error()})
				continue
			}
			d.Entries = append(d.Entries, Entry{Name: name, Target: t, Reason: reason, Warnings: r.warnings(t)})
		}
		if !found {
			d.Invalid = append(d.Invalid, Invalid{name, "the value has no target; the SPIFFE ID, pod UID or serial number belongs in the value, not in the key"})
		}
	}
	for name := range m.BinaryData {
		d.Invalid = append(d.Invalid, Invalid{name, "binaryData is not read; move the entry to data"})
	}
	slices.SortStableFunc(d.Invalid, func(a, b Invalid) int { return strings.Compare(a.Name, b.Name) })
	return d
}

// splitLine returns the target and the reason of a line.
func splitLine(line string) (target, reason string) {
	target, reason, _ = strings.Cut(line, "#")
	return strings.TrimSpace(target), cleanReason(reason)
}

// cleanReason returns a reason as one printable line of at most MaxReason characters.
func cleanReason(reason string) string {
	words := strings.FieldsFunc(reason, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) })
	chars := []rune(strings.Join(words, " "))
	return string(chars[:min(len(chars), MaxReason)])
}

// List returns the targets of the valid entries.
func (d Document) List() List {
	targets := make([]Target, len(d.Entries))
	for i, e := range d.Entries {
		targets[i] = e.Target
	}
	return NewList(targets...)
}

// Find returns the first entry for t.
func (d Document) Find(t Target) (Entry, bool) {
	if i := slices.IndexFunc(d.Entries, func(e Entry) bool { return e.Target == t }); i >= 0 {
		return d.Entries[i], true
	}
	return Entry{}, false
}

// Add adds an entry to a ConfigMap's data, and returns false if t already has one.
func Add(data map[string]string, t Target, reason string) bool {
	for _, value := range data {
		if slices.ContainsFunc(slices.Collect(strings.Lines(value)), t.isLine) {
			return false
		}
	}
	line := t.Value
	if reason = cleanReason(reason); reason != "" {
		line += " # " + reason
	}
	name := t.key()
	data[name] = strings.TrimLeft(strings.TrimRight(data[name], "\n")+"\n"+line, "\n")
	return true
}

// Remove removes all entries for t from a ConfigMap's data, and returns false if there were none. It
// deletes a key together with its last target, and leaves all other lines unchanged.
func Remove(data map[string]string, t Target) (found bool) {
	hasTarget := func(line string) bool { text, _ := splitLine(line); return text != "" }
	for name, value := range data {
		lines := slices.Collect(strings.Lines(value))
		if !slices.ContainsFunc(lines, t.isLine) {
			continue
		}
		found, lines = true, slices.DeleteFunc(lines, t.isLine)
		if data[name] = strings.Join(lines, ""); !slices.ContainsFunc(lines, hasTarget) {
			delete(data, name)
		}
	}
	return found
}

// isLine reports whether a line is an entry for t.
func (t Target) isLine(line string) bool {
	text, _ := splitLine(line)
	other, err := ParseTarget(text)
	return err == nil && other == t
}

// key returns a readable ConfigMap key for t. Different targets can have the same key.
func (t Target) key() string {
	key := fmt.Sprintf("%s.%s", t.Kind, t.Value)
	if _, namespace, account := t.Account(); t.Kind == SPIFFEID {
		key = fmt.Sprintf("%s.%s.%s", t.Kind, namespace, account)
	}
	return key[:min(len(key), validation.DNS1123SubdomainMaxLength)]
}
