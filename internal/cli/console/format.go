package console

import (
	"fmt"
	"html/template"
	"math"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/console/diagram"
	"aether.io/aether/internal/cli/top"
	"aether.io/aether/internal/model/abridge"
	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/model/plural"
	"aether.io/aether/internal/routing"
	"aether.io/aether/internal/routing/key"
)

// functions returns the functions of the templates. They return plain strings, which the templates escape.
func functions() template.FuncMap {
	return template.FuncMap{
		"link": link, "objectLink": objectLink, "backendLink": backendLink, "traceLink": traceLink,
		"rate": rate, "percent": percent, "latency": latency, "count": count, "plural": countOf, "sentence": sentence,
		"headline": headline, "fit": diagram.FontSize, "selector": metav1.FormatLabelSelector,
		"join":  func(list []string) string { return strings.Join(list, ", ") },
		"some":  func(list []string) string { return strings.Join(abridge.List(list, 3), ", ") },
		"field": func(path string) string { return strings.TrimPrefix(path, "spec.") },
		"clock": func(t time.Time) string { return t.Local().Format("15:04:05.000") },
		"date":  func(t time.Time) string { return t.Local().Format(time.DateTime) },
		"badge": func(t tone, text string) badge { return badge{t, text} },
	}
}

func isRoute(kind object.Kind) bool {
	d, _ := routing.Describe(kind)
	return d.RoutesTraffic()
}

// objectLink returns the link to the view of Kind/namespace/name, or "" if it has none.
func objectLink(name string) string {
	switch k, _ := object.ParseKey(name); {
	case isRoute(k.Kind):
		return link("route", "name", name)
	case isPolicy(k.Kind):
		return link("policy", "name", name)
	case k.Kind == object.Gateway:
		return link("gateway", "name", name)
	case k.Kind == object.Service:
		return link("mesh", "service", k.Namespace+"/"+k.Name)
	}
	return ""
}

// backendLink returns the link to the Service of namespace/name:port, or "" for the address of a pod or an outside host.
func backendLink(backend string) string {
	service, _, _ := strings.Cut(backend, ":")
	if _, isService := key.ParseName(service); !isService {
		return ""
	}
	return link("mesh", "service", service)
}

func rate(perSecond float64) string {
	switch {
	case perSecond > 0 && perSecond < 0.1:
		return "<0.1"
	case perSecond < 100:
		return strconv.FormatFloat(perSecond, 'f', 1, 64)
	}
	return count(int(math.Round(perSecond)))
}

// percent formats a share from 0 to 1. It never rounds to 0% or 100%.
func percent(share float64) string {
	switch {
	case share > 0 && share < 0.001:
		return "<0.1%"
	case share > 0.999 && share < 1:
		return "99.9%"
	}
	return strings.TrimSuffix(strconv.FormatFloat(100*share, 'f', 1, 64), ".0") + "%"
}

// latency is like the figure of "aetherctl top", with a space before the unit.
func latency(ms float64) string {
	text := top.Milliseconds(ms)
	number := strings.TrimRight(text, "ms")
	return number + " " + text[len(number):]
}

// count formats a number that is not negative with thousands separators.
func count(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", count(n/1000), n%1000)
}

func countOf(n int, one string) string {
	return count(n) + " " + plural.For(n, one)
}

func daysLeft(end time.Time) string {
	return countOf(int(max(time.Until(end), 0).Hours()/24), "day") + " left"
}

// sentence capitalizes the first letter of a message that starts with a word of ours.
func sentence(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if word, _, _ := strings.Cut(text, " "); text == "" || word == "kubectl" || word == "aetherctl" || strings.ContainsFunc(word, func(r rune) bool { return !unicode.IsLower(r) }) {
		return text
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// matches reports whether text, which is in lower case, contains each of the words.
func matches(text string, words []string) bool {
	for _, word := range words {
		if !strings.Contains(text, word) {
			return false
		}
	}
	return true
}

func searchWords(search string) []string { return strings.Fields(strings.ToLower(search)) }
