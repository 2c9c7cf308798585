package authservice

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/auth"
)

// claims is the payload of a token. Without patterns, its methods give the same results as Envoy's JWT filter.
type claims struct{ *structpb.Struct }

// readClaims decodes the payload of a token without verifying it.
func readClaims(token string) (claims, error) {
	parts := strings.SplitN(token, ".", 4)
	if len(parts) != 3 {
		return claims{}, errors.New("the token is not a signed JWT")
	}
	payload, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(parts[1], "="))
	c := claims{&structpb.Struct{}}
	if err != nil || c.UnmarshalJSON(payload) != nil { // the parser's errors quote the input
		return claims{}, errors.New("the claims of the token are malformed")
	}
	return c, nil
}

// at returns a claim, or nil.
func (c claims) at(path ...string) *structpb.Value {
	value := structpb.NewStructValue(c.Struct)
	for _, key := range path {
		value = value.GetStructValue().GetFields()[key]
	}
	return value
}

func (c claims) text(name string) string { return c.at(name).GetStringValue() }

// texts returns a claim that is a string or a boolean, or the strings of a list.
func (c claims) texts(path ...string) (list []string) {
	switch v := c.at(path...).GetKind().(type) {
	case *structpb.Value_StringValue:
		return []string{v.StringValue}
	case *structpb.Value_BoolValue:
		return []string{strconv.FormatBool(v.BoolValue)}
	case *structpb.Value_ListValue:
		for _, item := range v.ListValue.GetValues() {
			list = append(list, item.GetStringValue())
		}
	}
	return list
}

// time returns a claim that is a date, or the zero time if it is absent. It returns false for any other value.
func (c claims) time(name string) (time.Time, bool) {
	const farFuture = 1 << 40
	if seconds, isNumber := c.at(name).GetKind().(*structpb.Value_NumberValue); isNumber && seconds.NumberValue >= 0 {
		return time.Unix(int64(min(seconds.NumberValue, farFuture)), 0), true
	}
	return time.Time{}, c.at(name) == nil
}

// scopeClaims hold words (RFC 8693, 4.2).
func scopeClaims() []string { return []string{"scope", "scp"} }

func words(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ' ' })
}

// withScopeLists returns a copy in which the words of the scope claims are lists.
func (c claims) withScopeLists() *structpb.Struct {
	fields := maps.Clone(c.GetFields())
	for _, name := range scopeClaims() {
		if text := c.text(name); text != "" {
			list := &structpb.ListValue{}
			for _, word := range words(text) {
				list.Values = append(list.Values, structpb.NewStringValue(word))
			}
			fields[name] = structpb.NewListValue(list)
		}
	}
	return &structpb.Struct{Fields: fields}
}

func (c claims) hasAll(list []auth.RequiredClaim) bool {
	return !slices.ContainsFunc(list, func(r auth.RequiredClaim) bool { return !slices.ContainsFunc(c.candidates(r), r.Accepts) })
}

// candidates returns the texts of a claim that a condition compares with its values.
func (c claims) candidates(r auth.RequiredClaim) []string {
	isScope := len(r.Path) == 1 && slices.Contains(scopeClaims(), r.Path[0])
	switch v := c.at(r.Path...).GetKind().(type) {
	case *structpb.Value_StringValue:
		if r.Match == auth.MatchWords || r.Match == "" && isScope {
			return words(v.StringValue)
		}
	case *structpb.Value_BoolValue:
		if r.Match != "" {
			return nil
		}
	}
	return c.texts(r.Path...)
}

// claimRules says what to do with verified claims.
type claimRules struct {
	auth.Claims
	publish bool
}

// decide allows a request with the verified claims c, unless one that is required is missing.
func (r claimRules) decide(c claims, expiry time.Time) answer {
	d := auth.Decision{Set: map[string]string{}, Expiry: reusableUntil(expiry)}
	for _, h := range r.Headers {
		if value := headerValue(c.at(h.Path...), h.Join); value != "" && httpguts.ValidHeaderFieldValue(value) {
			d.Set[h.Header] = value
		}
	}
	if !c.hasAll(r.Required) {
		return deny(http.StatusForbidden, "Access is denied.")
	}
	if r.publish {
		d.Claims = c.withScopeLists()
	}
	a := allow(d)
	a.claims = &c
	return a
}

func headerValue(value *structpb.Value, join bool) string {
	switch v := value.GetKind().(type) {
	case nil, *structpb.Value_NullValue:
		return ""
	case *structpb.Value_StringValue:
		return v.StringValue
	case *structpb.Value_BoolValue:
		return strconv.FormatBool(v.BoolValue)
	case *structpb.Value_NumberValue:
		return strings.TrimSuffix(strconv.FormatFloat(v.NumberValue, 'f', 6, 64), ".000000")
	}
	if list := value.GetListValue(); join && list != nil {
		var items []string
		for _, item := range list.GetValues() { // a group named "x,admin" must not read as two
			items = append(items, strings.ReplaceAll(headerValue(item, false), ",", "%2C"))
		}
		return strings.Join(items, ",")
	}
	text, _ := json.Marshal(value) // it was read from JSON
	return base64.StdEncoding.EncodeToString(text)
}
