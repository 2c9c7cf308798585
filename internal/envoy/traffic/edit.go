package traffic

import (
	_ "embed" // for the script
	"strings"

	luav3 "github.com/envoyproxy/go-control-plane/envoy/extensions/filters/http/lua/v3"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"aether.io/aether/internal/envoy/wire"
)

//go:embed edit.lua
var editScript string

// Edits changes the redirects and cookies of a backend's responses. All texts must be printable ASCII.
type Edits struct {
	Redirect     Replacement   // replaces the start of the URL in the headers Location and Refresh
	CookiePath   Replacement   // replaces the start of a cookie's Path
	CookieDomain Replacement   // replaces a cookie's Domain; the comparison ignores case and a leading dot
	CookieFlags  []CookieFlags // the first entry for a cookie applies
	// Session is the name of the route's session cookie. It is not changed, and neither are those named Session-*.
	Session string
}

// Replacement replaces a text. It does nothing if From is empty.
type Replacement struct{ From, To string }

// CookieFlags changes the attributes of a cookie.
type CookieFlags struct {
	Cookie string // its name, in any case; empty for all
	Flags  []CookieFlag
}

// CookieFlag sets or removes an attribute.
type CookieFlag struct {
	Name string // in lower case
	Text string // such as Secure or SameSite=Lax; empty removes the attribute
}

type fields = map[string]*structpb.Value

func object(f fields) *structpb.Value { return structpb.NewStructValue(&structpb.Struct{Fields: f}) }

func (r Replacement) addTo(f fields, key string) {
	if r.From != "" {
		f[key] = object(fields{"from": structpb.NewStringValue(r.From), "to": structpb.NewStringValue(r.To)})
	}
}

// filter returns a script that is the same for all edits, which reach it only as data (ADR 0076).
func (e *Edits) filter() *luav3.Lua {
	text, settings, cookies := structpb.NewStringValue, fields{}, fields{}
	e.Redirect.addTo(settings, "redirect")
	e.CookiePath.addTo(cookies, "path")
	domain := Replacement{strings.ToLower(strings.TrimPrefix(e.CookieDomain.From, ".")), strings.TrimPrefix(e.CookieDomain.To, ".")}
	domain.addTo(cookies, "domain")
	var rules structpb.ListValue
	for _, rule := range e.CookieFlags {
		var flags structpb.ListValue
		for _, f := range rule.Flags {
			flags.Values = append(flags.Values, object(fields{"name": text(f.Name), "text": text(f.Text)}))
		}
		rules.Values = append(rules.Values, object(fields{"cookie": text(strings.ToLower(rule.Cookie)), "flags": structpb.NewListValue(&flags)}))
		cookies["flags"] = structpb.NewListValue(&rules)
	}
	if len(cookies) > 0 {
		if settings["cookies"] = object(cookies); e.Session != "" {
			cookies["except"] = text(strings.ToLower(e.Session))
		}
	}
	return &luav3.Lua{
		DefaultSourceCode: wire.Text(editScript), ClearRouteCache: wrapperspb.Bool(false), SharedVmId: "aether.edit",
		FilterContext: &structpb.Struct{Fields: settings},
	}
}
