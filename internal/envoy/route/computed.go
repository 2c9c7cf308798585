package route

import (
	"errors"
	"fmt"
	"strings"

	corev3 "github.com/envoyproxy/go-control-plane/envoy/config/core/v3"

	"aether.io/aether/internal/envoy/check"
	"aether.io/aether/internal/envoy/hcm"
)

// ComputedHeader is a header whose value depends on the request or the response. An empty result changes nothing.
type ComputedHeader struct {
	Name   string
	Value  []Part
	Append bool // keep existing values
	// Statuses limits a response header to these statuses. Value must then have only text.
	Statuses []uint32
}

// Part is a part of a computed value.
type Part struct {
	Kind PartKind
	Text string // the literal text, or the lower-case name of a header
}

// PartKind is the source of a [Part].
type PartKind uint8

// The sources of parts.
const (
	Text           PartKind = iota
	RequestHeader           // also [Target], [Authority] and [Method]
	ResponseHeader          // only in a response header
	ClientAddress
	ForwardedHostname
	PathOnly  // the path without the query
	QueryOnly // the query without the "?"
	QueryMark // Text, which is "?" or "&", unless the query is empty
	Argument  // the first query parameter whose name is Text in any letter case, without decoding
	Cookie    // the first cookie whose name is Text in any letter case
	Property  // Text is one of the properties, such as [UnixTime]
	saved     // a value that [QueryChain] has kept
)

// The pseudo-headers that conditions and computed values can read.
const (
	Target    = ":path" // the path and the query
	Authority = ":authority"
	Method    = ":method"
)

func isPseudoHeader(name string) bool { return name == Target || name == Authority || name == Method }

func (p Part) format() string {
	switch p.Kind {
	case RequestHeader:
		return "%REQ(" + p.Text + ")%"
	case ResponseHeader:
		return "%RESP(" + p.Text + ")%"
	case ClientAddress:
		return "%DOWNSTREAM_REMOTE_ADDRESS_WITHOUT_PORT%"
	case ForwardedHostname:
		return hcm.ForwardedHostname
	case PathOnly:
		return "%PATH(NQ:PATH)%"
	case QueryOnly:
		return "%CEL(request.query)%"
	case QueryMark:
		return "%CEL(request.query == '' ? '' : '" + p.Text + "')%"
	case Argument:
		return extract("request.query", `(?:^|&)`+anyCase(p.Text)+`=(\C*?)(?:&|$)`)
	case Cookie:
		return extract("request.headers['cookie']", `(?:^|[;,] *)`+anyCase(p.Text)+` *= *(\C*?)(?:;|$)`)
	case Property:
		return propertyFormats[p.Text]
	case saved:
		return "%DYNAMIC_METADATA(" + queryMetadata + ":" + p.Text + ")%"
	default:
		return literal(p.Text)
	}
}

func (h ComputedHeader) encode() *corev3.HeaderValueOption {
	how := overwrite
	if h.Append {
		how = add
	}
	return header(h.Name, h.format(), how)
}

func (h ComputedHeader) format() string {
	var b strings.Builder
	if len(h.Statuses) == 0 {
		for _, p := range h.Value {
			b.WriteString(p.format())
		}
		return b.String()
	}
	for _, p := range h.Value {
		for _, r := range p.Text { // escapes keep the text out of the expression and of the format string
			if r < 0x80 && unreserved(byte(r)) {
				b.WriteRune(r)
			} else {
				fmt.Fprintf(&b, `\U%08x`, r)
			}
		}
	}
	return fmt.Sprintf("%%CEL(response.code in %s ? '%s' : '')%%", strings.ReplaceAll(fmt.Sprint(h.Statuses), " ", ","), b.String())
}

func (h ComputedHeader) check() error {
	if err := (HeaderChange{Remove: []string{h.Name}}).check(); err != nil {
		return err
	}
	for _, p := range h.Value {
		var err error
		switch named := p.Kind == RequestHeader || p.Kind == ResponseHeader; {
		case p.Kind == Text:
			err = checkValue(p.Text)
		case len(h.Statuses) > 0:
			err = errors.New("a value that depends on the status must be constant")
		case named && !isPseudoHeader(p.Text) && strings.Trim(p.Text, "abcdefghijklmnopqrstuvwxyz0123456789-") != "":
			err = fmt.Errorf("cannot read the header %q", p.Text)
		default:
			err = p.checkSource()
		}
		if err != nil {
			return check.Within(h.Name, err)
		}
	}
	if n := len(h.format()); n > maxValue {
		return check.Invalid(h.Name, "value is too long: %d bytes when encoded, limit %d", n, maxValue)
	}
	return nil
}
