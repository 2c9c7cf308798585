package file

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/foreign"
	"aether.io/aether/internal/source"
	"aether.io/aether/internal/source/manifest"
	"aether.io/aether/internal/source/standin"
)

// index tracks which files declare which objects, and decides which declaration is in effect. It does
// no I/O and is not safe for concurrent use. The cost of an update depends only on the changed file.
//
// The first file in path order with a good version of an object owns that object. A file that has just
// vanished, and may reappear, yields to any other file.
type index struct {
	files        map[string]*file
	declarations map[object.Key][]*declaration // at most one per file, sorted by path
	namespaces   map[string]int                // number of live objects in each namespace
	live         map[object.Key]*version       // the version in effect
	refused      map[object.Key]string         // why the object's latest manifest was rejected
	problems     map[string][]source.Problem   // by file; no entry for files without problems
}

// file is the state of one manifest file.
type file struct {
	path             string
	sum              [sha256.Size]byte // hash of the last parsed content
	template         bool              // that content was a Helm template
	err              error             // why the file is unreadable; its previous declarations are retained
	doc              int               // number of the document that caused err, if known
	policyNote       string            // ends the message of err with its effect on policies that fail closed
	declarations     []*declaration
	documentProblems []source.Problem // problems of documents that produced no declaration
	vanished         bool
	foreign          []*foreign.Object // its objects of unsupported kinds that have targets
}

// declaration is one file's definition of one object.
type declaration struct {
	key        object.Key
	file       *file
	number     int    // document number; 0 if retained from earlier content
	raw        []byte // the document as JSON
	findings   []manifest.Finding
	good       *version // the latest valid version, a stand-in (see fallback), or nil
	edited     bool     // edited since its problems were last reported
	positional bool     // the findings may cite lines
	salvaged   bool     // good is a stand-in for a policy in a file with a syntax error
	unreadable string   // the error in the file that hides a change to an Ingress's annotations
}

// rejections returns the errors of the declaration's manifest, each with its path.
func (c *declaration) rejections() (list []string) {
	for _, f := range c.findings {
		if f.Severity == source.Refused {
			list = append(list, strings.TrimPrefix(f.Path+": "+f.Message, ": "))
		}
	}
	if c.unreadable != "" {
		list = append(list, c.unreadable)
	}
	return list
}

// version is a valid version of an object.
type version struct {
	object  object.Object
	content [sha256.Size]byte
	whole   [sha256.Size]byte
	raw     []byte
	shared  bool // object has been emitted and must not be modified
	implied bool // a Namespace that has no manifest
	standIn bool // replaces an invalid policy
}

// loaded is a parsed file that has not been applied to the index yet.
type loaded struct {
	path      string
	gone      bool
	unchanged bool
	template  bool   // see [manifest.IsTemplate]
	skip      string // why the file seems to belong to another tool
	err       error
	doc       int
	sum       [sha256.Size]byte
	documents []manifest.Document
	salvaged  []manifest.Document // see [manifest.File.Salvaged]
	admitted  []manifest.Admitted // parallel to documents; zero for those without a key
	reuse     []*declaration      // parallel to documents; the existing declaration, if unchanged
	prior     []*declaration      // restored from the saved copy, for a file that is new to the index
}

func newIndex() *index {
	return &index{
		files: map[string]*file{}, declarations: map[object.Key][]*declaration{}, namespaces: map[string]int{},
		live: map[object.Key]*version{}, refused: map[object.Key]string{}, problems: map[string][]source.Problem{},
	}
}

// touched collects the objects and files that one batch may have changed.
type touched struct {
	keys      map[object.Key]bool
	files     map[string]bool              // files whose problems may have changed
	inherited map[string]bool              // files that inherited a last good version from another file
	foreign   map[string][]*foreign.Object // the new foreign objects of each file that has or had some
}

func newTouched() *touched {
	return &touched{keys: map[object.Key]bool{}, files: map[string]bool{}, inherited: map[string]bool{}, foreign: map[string][]*foreign.Object{}}
}

// apply adds a loaded file to the index and reports whether anything may have changed.
func (x *index) apply(l loaded, t *touched) bool {
	f := x.files[l.path]
	switch {
	case l.gone && f == nil:
		return false
	case l.gone:
		x.setDeclarations(f, nil, t)
		f.setForeign(nil, t)
		delete(x.files, l.path)
		t.files[l.path] = true
		return true
	case f == nil:
		f = x.restore(l.path, l.prior, t)
	case l.unchanged && f.err == nil && !f.vanished:
		return false
	}
	t.files[l.path] = true
	x.setVanished(f, false, t)
	if l.skip != "" && !f.hasGood() { // a file that declared valid objects is damaged instead
		l.err, l.documents = nil, []manifest.Document{{Findings: []manifest.Finding{{Severity: manifest.Ignored, Message: l.skip}}}}
	}
	f.err, f.doc, f.policyNote = l.err, l.doc, ""
	if l.err != nil {
		x.closePolicies(f, l.salvaged, t)
		f.closeIngresses(l.salvaged, t)
	}
	if l.err != nil || l.unchanged {
		return true
	}
	f.sum, f.template = l.sum, l.template
	f.setForeign(l.documents, t)
	declarations, documentProblems, incomplete := f.read(l, x.live)
	if incomplete {
		declarations = f.retain(declarations, l.documents)
	}
	f.documentProblems = documentProblems
	x.setDeclarations(f, declarations, t)
	return true
}

// hasGood reports whether the file has a good version of any object.
func (f *file) hasGood() bool {
	return slices.ContainsFunc(f.declarations, func(c *declaration) bool { return c.good != nil })
}

func (f *file) setForeign(documents []manifest.Document, t *touched) {
	var now []*foreign.Object
	for i := range documents {
		if o := documents[i].Foreign; o != nil {
			now = append(now, o)
		}
	}
	if len(now) > 0 || len(f.foreign) > 0 {
		f.foreign, t.foreign[f.path] = now, now
	}
}

// restore adds a file with the declarations from its saved copy.
func (x *index) restore(path string, prior []*declaration, t *touched) *file {
	f := &file{path: path}
	for _, c := range prior {
		c.file = f
	}
	x.files[path] = f
	x.setDeclarations(f, prior, t)
	return f
}

func newVersion(raw []byte, a manifest.Admitted) *version {
	return &version{object: a.Object, content: a.Content, whole: a.Whole, raw: raw}
}

// markVanished marks a file that has disappeared but may be about to be replaced.
func (x *index) markVanished(path string, t *touched) {
	if f := x.files[path]; f != nil {
		x.setVanished(f, true, t)
	}
}

func (x *index) setVanished(f *file, vanished bool, t *touched) {
	if f.vanished == vanished {
		return
	}
	f.vanished = vanished
	for _, c := range f.declarations {
		t.keys[c.key] = true
	}
}

// read builds the declarations of a parsed file. The result is incomplete if a document cannot be
// identified. In that case, a missing object must not be treated as deleted.
func (f *file) read(l loaded, live map[object.Key]*version) (declarations []*declaration, documentProblems []source.Problem, incomplete bool) {
	before := f.byKey()
	seen := map[object.Key]int{}
	for i := range l.documents {
		doc := &l.documents[i]
		if doc.Key == (object.Key{}) {
			for _, finding := range doc.Findings {
				documentProblems = append(documentProblems, problem(f.path, doc.Number, "", finding))
				incomplete = incomplete || finding.Severity == source.Refused
			}
			continue
		}
		if first, twice := seen[doc.Key]; twice {
			documentProblems = append(documentProblems, problem(f.path, doc.Number, doc.Key.String(), manifest.Finding{
				Severity: source.Refused, Message: fmt.Sprintf("is already in document %d of this file", first),
			}))
			continue
		}
		seen[doc.Key] = doc.Number
		c := &declaration{key: doc.Key, file: f, number: doc.Number, raw: doc.Raw, positional: doc.CitesPositions()}
		if same := l.reuse[i]; same != nil {
			c.findings, c.good = same.findings, same.good
		} else {
			c.edited = true
			a := l.admitted[i]
			c.findings = a.Findings
			if a.Object != nil {
				c.good = newVersion(doc.Raw, a)
			} else {
				c.good = fallback(doc.Key, doc.Raw, cmp.Or(before[doc.Key], c).good, live[doc.Key])
			}
		}
		declarations = append(declarations, c)
	}
	return declarations, documentProblems, incomplete
}

// retain appends the file's previous valid declarations that the new ones lack.
func (f *file) retain(declarations []*declaration, documents []manifest.Document) []*declaration {
	now := map[object.Key]bool{}
	for _, c := range declarations {
		now[c.key] = true
	}
	for _, c := range f.declarations {
		if !now[c.key] && c.good != nil {
			declarations = append(declarations, &declaration{key: c.key, file: f, raw: c.good.raw, good: c.good, findings: []manifest.Finding{{
				Severity: source.Warning, Message: "stays in effect although it is no longer in the file, because the file has a document that cannot be identified",
			}}})
			declarations[len(declarations)-1].closeIfEdited(documents)
		}
	}
	return declarations
}

func (f *file) byKey() map[object.Key]*declaration {
	out := make(map[object.Key]*declaration, len(f.declarations))
	for _, c := range f.declarations {
		out[c.key] = c
	}
	return out
}

func (x *index) setDeclarations(f *file, declarations []*declaration, t *touched) {
	for _, c := range f.declarations {
		t.keys[c.key] = true
		rest := slices.DeleteFunc(x.declarations[c.key], func(o *declaration) bool { return o.file == f })
		if len(rest) == 0 {
			delete(x.declarations, c.key)
		} else {
			x.declarations[c.key] = rest
		}
	}
	f.declarations = declarations
	for _, c := range declarations {
		t.keys[c.key] = true
		at, _ := slices.BinarySearchFunc(x.declarations[c.key], f.path, func(o *declaration, path string) int { return strings.Compare(o.file.path, path) })
		x.declarations[c.key] = slices.Insert(x.declarations[c.key], at, c)
	}
}

// owner returns the declaration in effect for an object, or nil if none has a good version.
func (x *index) owner(key object.Key) *declaration {
	var vanished *declaration
	for _, c := range x.declarations[key] {
		switch {
		case c.good == nil:
		case !c.file.vanished:
			return c
		case vanished == nil:
			vanished = c
		}
	}
	return vanished
}

// inherit gives good to the first file that declares the object, if no file has a good version. An
// invalid object thus keeps its last good version when it moves to another file.
func (x *index) inherit(key object.Key, good *version, t *touched) {
	declarations := x.declarations[key]
	if good == nil || good.raw == nil || len(declarations) == 0 || x.owner(key) != nil {
		return
	}
	declarations[0].good = good
	t.inherited[declarations[0].file.path] = true
}

// orphans returns the touched objects that are declared but have no good version.
func (x *index) orphans(t *touched) map[object.Key]bool {
	out := map[object.Key]bool{}
	for key := range t.keys {
		if len(x.declarations[key]) > 0 && x.owner(key) == nil {
			out[key] = true
		}
	}
	return out
}

// wanted returns the version that should be in effect, or nil. A namespace that contains an object
// exists even without a manifest.
func (x *index) wanted(key object.Key) *version {
	if c := x.owner(key); c != nil {
		return c.good
	}
	if key.Kind == object.Namespace && x.namespaces[key.Name] > 0 {
		return implied(key.Name)
	}
	return nil
}

// implied returns a Namespace with the defaults that an API server would set.
func implied(name string) *version {
	ns := &corev1.Namespace{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: string(object.Namespace)},
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelMetadataName: name}},
	}
	return &version{object: ns, content: sha256.Sum256([]byte(`{"kind":"Namespace"}`)), whole: sha256.Sum256([]byte("implied")), implied: true}
}

// rejection returns why an object's manifest was rejected, or "" if it was not. It uses the owning
// file, or else the first file that declares the object.
func (x *index) rejection(key object.Key) string {
	c := x.owner(key)
	if c == nil && len(x.declarations[key]) > 0 {
		c = x.declarations[key][0]
	}
	if c == nil {
		return ""
	}
	list := c.rejections()
	if c.closed() { // this also makes settle notice the change
		list = append(list, "the paths of the Ingress "+closedNote)
	}
	return strings.Join(list, "; ")
}

// replaced records a change to an object's version or rejection reason. If now is nil, no version is
// in effect.
type replaced struct {
	key         object.Key
	before, now *version
	refused     string
	closed      bool // see [declaration.closed]
}

// implied reports whether the object has no manifest, either before or after the change.
func (r replaced) implied() bool {
	return r.refused == "" && (r.before == nil || r.before.implied) && (r.now == nil || r.now.implied)
}

// settle updates the live version of every touched object and returns the changes.
func (x *index) settle(t *touched) []replaced {
	var out []replaced
	put := func(key object.Key) {
		for _, c := range x.declarations[key] {
			t.files[c.file.path] = true
		}
		x.inherit(key, x.live[key], t)
		before, now, refused := x.live[key], x.wanted(key), x.rejection(key)
		unchanged := before == nil && now == nil || before != nil && now != nil && before.whole == now.whole
		if unchanged && x.refused[key] == refused {
			return
		}
		out = append(out, replaced{key, before, now, refused, x.owner(key).closed()})
		if x.refused[key] = refused; refused == "" {
			delete(x.refused, key)
		}
		if now == nil {
			delete(x.live, key)
		} else {
			x.live[key] = now
		}
		if key.Namespace != "" && (before == nil) != (now == nil) {
			x.namespaces[key.Namespace]++
			if now == nil {
				x.namespaces[key.Namespace] -= 2
			}
			if x.namespaces[key.Namespace] == 0 {
				delete(x.namespaces, key.Namespace)
			}
			t.keys[object.Key{Kind: object.Namespace, Name: key.Namespace}] = true
		}
	}
	for _, key := range slices.Collect(maps.Keys(t.keys)) {
		if key.Kind != object.Namespace {
			put(key)
		}
	}
	for key := range t.keys { // namespaces go last, because they depend on the object counts
		if key.Kind == object.Namespace {
			put(key)
		}
	}
	return out
}

// review recomputes the problems of the touched files and reports whether they changed.
func (x *index) review(t *touched, now time.Time) bool {
	changed := false
	for path := range t.files {
		var problems []source.Problem
		edited := map[string]bool{}
		if f := x.files[path]; f != nil {
			problems = x.problemsOf(f)
			for _, c := range f.declarations {
				edited[c.key.String()] = c.edited
				c.edited = false
			}
		}
		changed = setProblems(x.problems, path, problems, edited, now) || changed
	}
	return changed
}

// setProblems replaces the problems of one file and reports whether they changed. An existing problem
// keeps its Since time unless its object was edited.
func setProblems(all map[string][]source.Problem, path string, problems []source.Problem, edited map[string]bool, now time.Time) bool {
	before := make(map[source.Problem]time.Time, len(all[path])) // keyed with Since cleared
	for _, p := range all[path] {
		since := p.Since
		p.Since = time.Time{}
		before[p] = since
	}
	slices.SortFunc(problems, compareProblems)
	problems = truncateProblems(problems)
	changed := len(all[path]) != len(problems)
	for i := range problems {
		since, known := before[problems[i]]
		if !known || edited[problems[i].Object] {
			changed = true
			since = now
		}
		problems[i].Since = since
	}
	if len(problems) == 0 {
		delete(all, path)
	} else {
		all[path] = problems
	}
	return changed
}

// maxProblems limits the problems reported for one file.
const maxProblems = 100

// truncateProblems keeps the first maxProblems problems of a file and adds a count of the rest.
func truncateProblems(problems []source.Problem) []source.Problem {
	rest := len(problems) - maxProblems
	if rest <= 1 {
		return problems
	}
	more := source.Problem{Severity: source.Refused, File: problems[0].File, Message: fmt.Sprintf("has %d more problems in addition to the %d shown", rest, maxProblems)}
	if !slices.ContainsFunc(problems[maxProblems:], func(p source.Problem) bool { return p.Severity != source.Ignored }) {
		more.Severity = source.Ignored
	}
	return append([]source.Problem{more}, problems[:maxProblems]...)
}

func (x *index) problemsOf(f *file) []source.Problem {
	out := slices.Clone(f.documentProblems)
	if f.err != nil {
		message := f.err.Error()
		kept := 0
		for _, c := range f.declarations {
			if c.good != nil && !c.salvaged {
				kept++
			}
		}
		if kept > 0 {
			message += fmt.Sprintf("; the file's previous content stays in effect (objects: %d)", kept)
		}
		// Earlier findings describe content that is no longer in the file.
		return []source.Problem{{Severity: source.Refused, File: f.path, Document: f.doc, Message: message + f.policyNote}}
	}
	for _, c := range f.declarations {
		for _, finding := range x.findingsOf(c) {
			out = append(out, problem(f.path, c.number, c.key.String(), finding))
		}
	}
	return out
}

// maxFindings limits the errors reported for one document.
const maxFindings = 10

// findingsOf returns the findings to report for a declaration. The last error also states which
// version is in effect instead.
func (x *index) findingsOf(c *declaration) []manifest.Finding {
	var refused, rest []manifest.Finding
	for _, finding := range c.findings {
		if finding.Severity == source.Refused {
			refused = append(refused, finding)
		} else {
			rest = append(rest, finding)
		}
	}
	owner := x.owner(c.key)
	if len(refused) == 0 {
		if owner != nil && owner != c && !c.file.vanished {
			rest = append(rest, manifest.Finding{
				Severity: source.Refused, Message: fmt.Sprintf("is already in %s, which comes first in path order, so this duplicate is ignored", owner.file.path),
			})
		}
		return rest
	}
	slices.SortFunc(refused, func(a, b manifest.Finding) int {
		return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Message, b.Message))
	})
	more := len(refused) - maxFindings
	refused = refused[:min(len(refused), maxFindings)]
	last := &refused[len(refused)-1].Message
	if more > 0 {
		*last = addClause(*last, fmt.Sprintf("and %d more", more))
	}
	switch {
	case owner == c && (standin.Needed(c.key.Kind) || c.good.standIn):
		*last = addClause(*last, "requests to the policy's targets fail")
	case owner == c && c.closed():
		*last = addClause(*last, "the paths of the Ingress "+closedNote)
	case owner == nil:
		*last = addClause(*last, "there is no good version to fall back to, so the object is not in effect")
	case owner == c:
		*last = addClause(*last, "its last good version stays in effect")
	default:
		*last = addClause(*last, fmt.Sprintf("the version in %s is in effect", owner.file.path))
	}
	return append(rest, refused...)
}

// addClause appends a clause to a message. After a question, the clause goes in parentheses.
func addClause(message, clause string) string {
	if strings.HasSuffix(message, "?") {
		return message + " (" + clause + ")"
	}
	return message + "; " + clause
}

func problem(path string, number int, key string, f manifest.Finding) source.Problem {
	return source.Problem{Severity: f.Severity, File: path, Document: number, Object: key, Path: f.Path, Message: f.Message}
}
