package manifest

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/source/standin"
)

// salvage returns the Ingresses and the policies that fail closed in a file with a syntax error. See [File.Salvaged].
func salvage(text []byte) (policies []Document) {
	for _, c := range split(text) {
		documents, err := Parse(c.text)
		if err != nil {
			documents = scan(c.text)
		}
		for i := range documents {
			d, _ := routing.Describe(documents[i].Key.Kind)
			if d.ConfiguredByAnnotations && err != nil {
				documents[i].Raw = salvageAnnotations(c.text)
			}
			if d.FailClosed && d.IsPolicy() || d.ConfiguredByAnnotations || len(standin.Essentials(d.Kind, documents[i].Raw)) > 0 {
				policies = append(policies, Document{Key: documents[i].Key, Raw: documents[i].Raw})
			}
		}
	}
	return policies
}

var (
	commentPattern = regexp.MustCompile(`(?m)(?:^|\s)#.*$`)
	// tokenPattern matches a word, a list item's dash, the start of a mapping or the end of a line.
	tokenPattern = regexp.MustCompile(`[\w./-]+|[{\n]`)
)

// outline holds the identifying fields and the targets of a malformed object.
type outline struct {
	apiVersion string
	key        object.Key
	binding    bool
	words      []string            // the other words after the metadata, which include the names of settings
	section    string              // the last of metadata, spec and targetRefs
	targets    []map[string]string // may include other references, which have no kind of a target
}

// scan finds objects in malformed YAML or JSON. It ignores indentation and punctuation, and takes the word
// after a field's name as its value. There are several objects if a document marker is missing.
func scan(text []byte) (documents []Document) {
	tokens := tokenPattern.FindAllString(commentPattern.ReplaceAllString(string(text), ""), -1)
	var o outline
	for i := 0; i+1 < len(tokens); i++ {
		switch name, value := tokens[i], tokens[i+1]; name {
		case "metadata", "spec":
			o.section = name
		case "targetRefs", "targetRef":
			o.section, o.targets = "targetRefs", append(o.targets, map[string]string{})
		case "binding":
			o.binding = o.binding || o.section != "metadata" && value != "false"
		case "-", "{":
			if o.section == "targetRefs" && len(o.targets[len(o.targets)-1]) > 0 {
				o.targets = append(o.targets, map[string]string{})
			}
		case "apiVersion", "kind", "name", "namespace", "sectionName":
			if value == "\n" || value == "{" {
				continue
			}
			if name == "apiVersion" && o.apiVersion != "" {
				documents, o = o.appendTo(documents), outline{}
			}
			o.set(name, value)
			i++
		default:
			if o.section != "metadata" {
				o.words = append(o.words, name)
			}
		}
	}
	return o.appendTo(documents)
}

func (o *outline) set(name, value string) {
	switch {
	case name == "apiVersion":
		o.apiVersion = value
	case name == "kind" && o.key.Kind == "":
		o.key.Kind = object.Kind(value)
	case name == "name" && o.section == "metadata":
		o.key.Name = cmp.Or(o.key.Name, value)
	case name == "namespace" && o.section == "metadata":
		o.key.Namespace = cmp.Or(o.key.Namespace, value)
	case o.section == "targetRefs":
		if o.targets[len(o.targets)-1][name] != "" {
			o.targets = append(o.targets, map[string]string{})
		}
		o.targets[len(o.targets)-1][name] = value
	}
}

// appendTo appends the object, unless its kind is unknown or belongs to another API group.
func (o *outline) appendTo(documents []Document) []Document {
	d, known := routing.Describe(o.key.Kind)
	spec := map[string]bool{}
	for _, name := range d.Essential {
		if slices.Contains(o.words, name) {
			spec[name] = true
		}
	}
	raw, err := json.Marshal(map[string]any{"spec": spec, "targetRefs": o.targets, "binding": o.binding})
	if !known || err != nil || o.apiVersion != "" && !strings.HasPrefix(o.apiVersion, d.Resource.Group) {
		return documents
	}
	o.key.Namespace = cmp.Or(o.key.Namespace, corev1.NamespaceDefault)
	return append(documents, Document{Key: o.key, Raw: raw})
}
