package authservice

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"
	"google.golang.org/protobuf/types/known/structpb"

	"aether.io/aether/internal/envoy/auth"
)

// claims is the payload of a token. Its methods give the same results as Envoy's JWT filter.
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

// splitScopes turns the claims that hold words into lists (RFC 8693, 4.2).
func (c claims) splitScopes() {
	for _, name := range []string{"scope", "scp"} {
		if text := c.text(name); text != "" {
			list := &structpb.ListValue{}
			for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ' ' }) {
				list.Values = append(list.Values, structpb.NewStringValue(word))
			}
			c.Fields[name] = structpb.NewListValue(list)
		}
	}
}

func (c claims) hasAll(list []auth.RequiredClaim) bool {
	for _, required := range list {
		if !slices.ContainsFunc(c.texts(required.Path...), func(v string) bool { return slices.Contains(required.Values, v) }) {
			return false
		}
	}
	return true
}

// claimRules says what to do with verified claims.
type claimRules struct {
	auth.Claims
	publish bool
}

// decide allows a request with the verified claims c, unless one that is required is missing. It modifies c.
func (r claimRules) decide(c claims, expiry time.Time) answer {
	d := auth.Decision{Set: map[string]string{}, Expiry: reusableUntil(expiry)}
	for _, h := range r.Headers {
		if value := headerValue(c.at(h.Path...), h.Join); value != "" && httpguts.ValidHeaderFieldValue(value) {
			d.Set[h.Header] = value
		}
	}
	c.splitScopes()
	if !c.hasAll(r.Required) {
		return deny(http.StatusForbidden, "Access is denied.")
	}
	if r.publish {
		d.Claims = c.Struct
	}
	return allow(d)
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
