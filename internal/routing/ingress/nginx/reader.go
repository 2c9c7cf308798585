package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	networkingv1 "k8s.io/api/networking/v1"

	"aether.io/aether/internal/routing/condition"
	"aether.io/aether/internal/routing/ingress/expansion"
	"aether.io/aether/internal/routing/report"
)

// DefaultPrefix is the prefix of annotations unless the class sets another.
const DefaultPrefix = "nginx.ingress.kubernetes.io"

// reader reads the annotations of one Ingress. It names them without their prefix.
type reader struct {
	in     *Ingress
	values map[string]string // those that the Ingress sets
}

func newReader(o *networkingv1.Ingress, class *expansion.Class) *reader {
	r := &reader{in: &Ingress{object: o, class: class}, values: map[string]string{}}
	for name, value := range o.Annotations {
		if short, has := strings.CutPrefix(name, r.in.prefix()); has {
			r.values[short] = value
		}
	}
	return r
}

func (in *Ingress) prefix() string {
	return cmp.Or(in.class.Spec.AnnotationPrefix, DefaultPrefix) + "/"
}

// field returns the path of an annotation.
func (in *Ingress) field(name string) string { return expansion.AnnotationField(in.prefix() + name) }

func (r *reader) field(name string) string { return r.in.field(name) }

// text returns the value of an annotation without surrounding space, or else the class's default.
func (r *reader) text(name string) string {
	return cmp.Or(strings.TrimSpace(r.values[name]), strings.TrimSpace(r.in.class.Spec.DefaultAnnotations[name]))
}

func (r *reader) report(reason, name, format string, args ...any) {
	r.record(name, remark{Problem: condition.Problemf(reason, format, args...)})
}

// record adds a finding for an annotation.
func (r *reader) record(name string, p remark) {
	p.Field = r.field(name)
	if strings.TrimSpace(r.values[name]) == "" && r.in.class.Spec.DefaultAnnotations[name] != "" {
		p.Message = fmt.Sprintf("the default from IngressParameters %s: %s", r.in.class.Parameters, p.Message)
	}
	r.in.findings = append(r.in.findings, p)
}

// deny makes all paths answer 503.
func (r *reader) deny(name, format string, args ...any) {
	r.in.denied = true
	r.record(name, remark{condition.Problemf(report.ReasonUnsupportedSetting, format, args...), closesIngress})
}

func (r *reader) differs(name, format string, args ...any) {
	r.report(report.ReasonBehaviorDiffers, name, format, args...)
}

// flag reads a boolean. An invalid one could have been meant to restrict access.
func (r *reader) flag(name string, unset bool) bool {
	switch text := r.text(name); strings.ToLower(text) {
	case "":
		return unset
	case "true", "t", "1", "on", "yes":
		return true
	case "false", "f", "0", "off", "no":
		return false
	default:
		r.deny(name, "%q is neither true nor false", text)
		return unset
	}
}

// number reads an integer from 0 to limit, like flag.
func (r *reader) number(name string, unset, limit int32) int32 {
	text := r.text(name)
	n, err := strconv.ParseInt(cmp.Or(text, strconv.Itoa(int(unset))), 10, 32)
	if err != nil || n < 0 || n > int64(limit) {
		r.deny(name, "%q is not a number from 0 to %d", text, limit)
		return unset
	}
	return int32(n)
}

// duration reads a time. An invalid one restricts nothing, and ingress-nginx ignores it too.
func (r *reader) duration(name string, unset time.Duration) time.Duration {
	text := r.text(name)
	if text == "" {
		return unset
	}
	d, err := parseTime(text)
	if err != nil {
		r.report(report.ReasonSettingIgnored, name, "%v, so the annotation is ignored", err)
		return unset
	}
	return d
}

// list reads values that commas separate.
func (r *reader) list(name string) (items []string) {
	for item := range strings.SplitSeq(r.text(name), ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}

var (
	timeSyntax = regexp.MustCompile(`^(?:\d{1,10}(?:ms|[smhdwMy])? ?)+$`)
	timePart   = regexp.MustCompile(`(\d+)(ms|[smhdwMy])?`)
	sizeSyntax = regexp.MustCompile(`^(\d{1,15}) ?(?:([kmg])i?)?b?$`)
)

// maxTime is the longest lifetime of a cookie or timeout.
const maxTime = 10 * 365 * 24 * time.Hour

// parseTime reads nginx's syntax, such as 90, 90s or 1h30m.
func parseTime(text string) (time.Duration, error) {
	if !timeSyntax.MatchString(text) {
		return 0, fmt.Errorf("%q is not a time such as 60 or 60s", text)
	}
	const day = 24 * 3600
	units := map[string]float64{"ms": 0.001, "": 1, "s": 1, "m": 60, "h": 3600, "d": day, "w": 7 * day, "M": 30 * day, "y": 365 * day}
	var seconds float64
	for _, part := range timePart.FindAllStringSubmatch(text, -1) {
		n, _ := strconv.ParseFloat(part[1], 64) // it has only digits
		seconds += n * units[part[2]]
	}
	return time.Duration(math.Round(min(seconds, maxTime.Seconds())*1000)) * time.Millisecond, nil
}

// parseSize reads a number of bytes, such as 512, 8k or 1M.
func parseSize(text string) (uint64, error) {
	part := sizeSyntax.FindStringSubmatch(strings.ToLower(text))
	if part == nil {
		return 0, fmt.Errorf("%q is not a size such as 8m", text)
	}
	n, _ := strconv.ParseUint(part[1], 10, 64) // it has at most 15 digits
	shift := map[string]int{"k": 10, "m": 20, "g": 30}[part[2]]
	if n > math.MaxInt64>>shift {
		return 0, errors.New("the size is too large")
	}
	return n << shift, nil
}
