package bundle

import (
	"encoding/base64"
	"encoding/json"
	"regexp"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// fieldName matches what can be the name of a field, a label or an annotation.
var fieldName = regexp.MustCompile(`^[\w./-]+$`)

// object applies the allowlists to the value of a field in a JSON tree, and remembers what it masks.
func (m *masker) object(tree any, parent, field string) any {
	switch v := tree.(type) {
	case map[string]any:
		return m.fields(v, field)
	case []any:
		if field == "args" || field == "command" || field == "controllerFlags" {
			return m.arguments(v)
		}
		for n, item := range v {
			v[n] = m.object(item, parent, field)
		}
	case string:
		switch {
		case urlFields[field] && !plainFields[parent+"."+field]:
			return m.url(v)
		case strings.ContainsAny(v, " \t\n=@") && !looseFields[field]:
		case nameFields[field]:
			m.hidden.names[v] = true
			m.keep(strings.ToLower(v)) // messages have header names in lower case
			return m.keep(v)
		case plainFields[field], plainFields[parent+"."+field]:
			return m.keep(v)
		}
		return m.hide(v)
	case json.Number: // YAML turns an unquoted PIN into a number
		if field == "value" || field == "body" || credentialKey.MatchString(field) {
			return m.hide(v)
		}
	}
	return tree
}

// fields is like object, for the members of a JSON object.
func (m *masker) fields(in map[string]any, parent string) map[string]any {
	out := make(map[string]any, len(in))
	variable, _ := in["name"].(string)
	for field, value := range in {
		text, isText := value.(string)
		switch {
		case field == "managedFields", field == corev1.LastAppliedConfigAnnotation:
			continue
		case value == nil, !fieldName.MatchString(field):
			// In YAML's flow style, a comma or a missing space turns a part of a value into a key.
			if m.hide(value); !ordinaryWord.MatchString(field) && !nameFields[field] && !plainFields[field] {
				m.hide(field)
				continue
			}
			out[field] = nil
		case maskedMaps[parent] && isText && plainAnnotation(parent, field):
			out[field] = m.url(text)
		case maskedMaps[parent]:
			out[field] = m.hide(value)
		case plainMaps[parent] && isText, parent == "env" && isText && plainVariables[variable]:
			out[field] = m.keep(text)
		case parent == "" && field == "status":
			out[field] = m.status(value)
		default:
			out[field] = m.object(value, parent, field)
		}
		m.keep(field)
	}
	return out
}

// status returns the status of an object, whose strings are later masked as messages. The message of a
// terminated container is dropped, because it can be the end of an access log.
func (m *masker) status(tree any) any {
	switch v := tree.(type) {
	case map[string]any:
		if terminated, is := v["terminated"].(map[string]any); is {
			delete(terminated, "message")
		}
		for _, item := range v {
			m.status(item)
		}
	case []any:
		for _, item := range v {
			m.status(item)
		}
	}
	return tree
}

// keep returns a value that remains, and lets messages quote it.
func (m *masker) keep(s string) string {
	m.hidden.public[s] = true
	return s
}

// hide remembers all strings in a JSON tree, and returns their replacement.
func (m *masker) hide(tree any) string {
	switch v := tree.(type) {
	case string:
		if v == "" {
			return ""
		}
		m.hidden.add(v)
	case json.Number:
		m.hidden.add(v.String())
	case []any:
		for _, item := range v {
			m.hide(item)
		}
	case map[string]any:
		for _, item := range v {
			m.hide(item)
		}
	}
	return Masked
}

// url masks the user information, the query and the fragment. The URL need not be valid.
func (m *masker) url(s string) string {
	scheme, rest := "", s
	if at := strings.Index(s, "://"); at >= 0 && fieldName.MatchString(s[:at]) {
		scheme, rest = s[:at+len("://")], s[at+len("://"):]
	}
	if at := strings.LastIndexByte(rest, '@'); at >= 0 && !strings.HasPrefix(rest, "/") {
		_, password, _ := strings.Cut(rest[:at], ":")
		m.hide(password)
		if strings.ContainsAny(rest[:at], "?#") { // either the password or the query has an unescaped character
			return scheme + m.hide(rest)
		}
		scheme, rest = scheme+m.hide(rest[:at])+"@", rest[at+1:]
	}
	if at := strings.IndexAny(rest, "?#"); at >= 0 {
		rest = rest[:at+1] + m.hide(rest[at+1:])
	}
	return m.keep(scheme + rest)
}

var (
	flagName    = regexp.MustCompile(`^--[a-z][a-z0-9-]*$`)
	programPath = regexp.MustCompile(`^([\w./-]*/)?(aether[a-z-]*|envoy)$`)
)

// arguments keeps the names of programs and flags, and the values of the flags on the allowlist.
func (m *masker) arguments(list []any) []any {
	previous := ""
	for n, item := range list {
		arg, _ := item.(string)
		flag, value, hasValue := strings.Cut(arg, "=")
		switch {
		case programPath.MatchString(arg), flagName.MatchString(arg):
			m.keep(arg)
		case hasValue && flagName.MatchString(flag) && plainFlags[flag[2:]]:
			list[n] = flag + "=" + m.url(value)
		case hasValue && flagName.MatchString(flag):
			list[n] = flag + "=" + m.hide(value)
		case flagName.MatchString(previous) && plainFlags[previous[2:]] && !strings.HasPrefix(arg, "-"):
			list[n] = m.url(arg)
		default:
			list[n] = m.hide(item)
		}
		previous = arg
	}
	return list
}

// HideObject removes the content of an object that the bundle does not hold from every part that repeats it.
// The content is the data of a Secret or ConfigMap, and otherwise all that AddObjects would mask.
func (a *Archive) HideObject(object json.RawMessage) error {
	tree, err := toTree(object)
	if err != nil {
		return err
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	fields, _ := tree.(map[string]any)
	data, _ := fields["data"].(map[string]any)
	for _, value := range data {
		text, _ := value.(string)
		if decoded, err := base64.StdEncoding.DecodeString(text); err == nil {
			a.masker.hide(string(decoded))
		}
	}
	a.masker.object(tree, "", "")
	return nil
}
