package manifest

import (
	"cmp"
	"fmt"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// explainForm describes the right form of a value that has the wrong one, and suggests a correction if it
// can. It returns "" for other errors. The error's detail must not start with the path.
func (r *decoding) explainForm(e *field.Error) string {
	pattern, mismatch := strings.CutPrefix(e.Detail, "should match '")
	if !mismatch && e.Type != field.ErrorTypeTypeInvalid {
		return explainRule(e.Detail)
	}
	value, known := valueAt(r.doc.content, steps(e.Field))
	if mismatch {
		value = e.BadValue
	} else if !known {
		return ""
	}
	form, text := r.decoder.crds.Form(&unstructured.Unstructured{Object: r.doc.content}, steps(e.Field)), strings.TrimSpace(fmt.Sprint(value))
	var want, meant string
	switch {
	case form.Pattern == durationPattern:
		want, meant = describePattern(durationPattern), suggestDuration(text)
	case form.Format == "cidr":
		want, meant = "a CIDR such as 192.0.2.0/24, with /32 for one IPv4 address or /128 for one IPv6 address", suggestCIDR(text)
	case mismatch:
		pattern = strings.TrimSuffix(pattern, "'")
		want, meant = cmp.Or(describePattern(pattern), "a match for "+pattern), suggestMatch(pattern, text)
	case strings.HasSuffix(e.Field, "Milliseconds"):
		want, meant = "a whole number of milliseconds, without a unit or quotes", suggestCount(text, time.Millisecond)
	case strings.HasSuffix(e.Field, "Seconds"):
		want, meant = "a whole number of seconds, without a unit or quotes", suggestCount(text, time.Second)
	default:
		return ""
	}
	message := strings.TrimSpace(show(value) + " must be " + want)
	if meant != "" && len(meant) <= maxShownBytes {
		message += "; did you mean " + meant + "?"
	}
	return message
}

// rulePattern matches the messages of the Gateway API's CEL rules that quote a regular expression.
var rulePattern = regexp.MustCompile(`^(.*?) ?must .* valid characters \(matching (.*\$)\)`)

func explainRule(detail string) string {
	m := rulePattern.FindStringSubmatch(detail)
	if len(m) == 0 || describePattern(m[2]) == "" {
		return ""
	}
	return cmp.Or(m[1], "value") + " must be " + describePattern(m[2])
}

var amountPattern = regexp.MustCompile(`^([0-9]{0,9}\.?[0-9]{1,9}) *([a-z]*)$`)

// guessDuration reads the usual spellings of a duration. A number without a unit has the given one.
func guessDuration(text string, unit time.Duration) (time.Duration, bool) {
	text = strings.ToLower(text)
	m := amountPattern.FindStringSubmatch(text)
	if m == nil {
		d, err := time.ParseDuration(strings.ReplaceAll(text, " ", ""))
		return d, err == nil && d >= 0
	}
	switch m[2] {
	case "":
	case "ms", "msec", "milliseconds":
		unit = time.Millisecond
	case "s", "sec", "secs", "second", "seconds":
		unit = time.Second
	case "m", "min", "mins", "minute", "minutes":
		unit = time.Minute
	case "h", "hr", "hour", "hours":
		unit = time.Hour
	case "d", "day", "days":
		unit = 24 * time.Hour
	default:
		return 0, false
	}
	n, err := strconv.ParseFloat(m[1], 64)
	return time.Duration(n * float64(unit)).Round(time.Microsecond), err == nil && n*unit.Hours() <= maxDurationPart
}

// maxDurationPart is the largest number in a duration of the Gateway API (GEP-2257).
const maxDurationPart = 99_999

// suggestDuration spells a duration as the Gateway API requires, or returns "".
func suggestDuration(text string) string {
	d, valid := guessDuration(text, time.Second)
	switch {
	case !valid || d%time.Millisecond != 0 || d/time.Hour > maxDurationPart:
		return ""
	case d == 0:
		return "0s"
	case d%time.Second != 0 && d.Milliseconds() <= maxDurationPart:
		return fmt.Sprintf("%dms", d.Milliseconds())
	}
	var out string
	for i, unit := range []time.Duration{time.Hour, time.Minute, time.Second, time.Millisecond} {
		if d >= unit {
			out, d = fmt.Sprintf("%s%d%s", out, d/unit, []string{"h", "m", "s", "ms"}[i]), d%unit
		}
	}
	return out
}

// suggestCount converts a duration to a whole number of units, or returns "".
func suggestCount(text string, unit time.Duration) string {
	if d, valid := guessDuration(text, unit); valid && d%unit == 0 {
		return strconv.FormatInt(int64(d/unit), 10)
	}
	return ""
}

// suggestCIDR converts an address, or several that are separated by commas, to CIDRs. Otherwise it returns "".
func suggestCIDR(text string) string {
	items := strings.Split(text, ",")
	for i, item := range items {
		item = strings.Trim(item, " []")
		prefix, err := netip.ParsePrefix(item)
		if address, notAddress := netip.ParseAddr(item); notAddress == nil {
			prefix, err = address.Prefix(address.BitLen())
		}
		if err != nil {
			return ""
		}
		items[i] = prefix.String()
	}
	if len(items) > 1 {
		return "separate items " + strings.Join(items, " and ")
	}
	return items[0]
}

// urlPattern matches a host with a scheme, port or path. Its groups are the origin and the host.
var urlPattern = regexp.MustCompile(`^((?:[a-z]+://)?([^/:]+?)\.?(?::[0-9]*)?)(?:/.*)?$`)

// suggestMatch undoes the usual mistakes in a value until it matches a pattern, or returns "".
func suggestMatch(pattern, text string) string {
	re, err := regexp.Compile(pattern)
	if err != nil || text == "" {
		return ""
	}
	lower, hyphenate := strings.ToLower(text), strings.NewReplacer("_", "-", " ", "-")
	candidates := []string{text, lower, strings.TrimSuffix(text, ":"), strings.TrimSuffix(text, "B"), hyphenate.Replace(text), hyphenate.Replace(lower)}
	if !strings.Contains(text, "://") {
		candidates = append(candidates, "/"+text, "https://"+text)
	}
	if m := urlPattern.FindStringSubmatch(lower); len(m) > 0 && strings.Contains(m[2], ".") {
		candidates = append(candidates, m[1], m[2])
	}
	for _, c := range candidates {
		if re.MatchString(c) {
			return c
		}
	}
	return ""
}
