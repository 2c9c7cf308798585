package crd

import (
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	"k8s.io/apimachinery/pkg/runtime/schema"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
)

// Aether implements two fields of the Gateway API's experimental channel, which it adds to the standard CRDs.
// The experimental CRDs themselves have stricter rules for some standard fields, so they would reject files
// that are valid today. A test compares these schemas with the experimental CRDs. Files may also use
// the form that the fields have in v1.7.

type (
	property   = apiextensions.JSONSchemaProps
	properties = map[string]property
)

// addExperimentalFields adds the implemented fields to the schema of a kind.
func addExperimentalFields(kind schema.GroupKind, root *property) {
	if kind.Group != gatewayv1.GroupName || kind.Kind != "HTTPRoute" && kind.Kind != "GRPCRoute" {
		return
	}
	rule := root.Properties["spec"].Properties["rules"].Items.Schema.Properties
	rule["sessionPersistence"] = withSessionsV17(sessionSchema())
	if kind.Kind == "HTTPRoute" {
		rule["retry"] = withRetryV17(retrySchema())
	}
}

func retrySchema() property {
	code := property{Type: "integer", Minimum: new(400.0), Maximum: new(599.0)}
	return property{Type: "object", Properties: properties{
		"attempts": {Type: "integer", Minimum: new(1.0)},
		"backoff":  durationSchema(),
		"codes":    {Type: "array", XListType: new("set"), Items: &apiextensions.JSONSchemaPropsOrArray{Schema: &code}},
	}}
}

func sessionSchema() property {
	return property{
		Type: "object",
		Properties: properties{
			"absoluteTimeout": durationSchema(),
			"cookieConfig":    {Type: "object", Properties: properties{"lifetimeType": enumSchema("Session", "Permanent", "Session")}},
			"sessionName":     {Type: "string", MaxLength: new(int64(128))},
			"type":            enumSchema("Cookie", "Cookie", "Header"),
		},
		XValidations: apiextensions.ValidationRules{
			{
				Rule:    "!has(self.cookieConfig) || !has(self.cookieConfig.lifetimeType) || self.cookieConfig.lifetimeType != 'Permanent' || has(self.absoluteTimeout)",
				Message: "a cookie with lifetimeType Permanent requires absoluteTimeout",
			},
			{Rule: "!has(self.cookieConfig) || self.type == 'Cookie'", Message: "cookieConfig requires type Cookie"},
		},
	}
}

// withRetryV17 allows 0 attempts. It omits the default of 1, which would change the meaning of existing files.
func withRetryV17(retry property) property {
	retry.Properties["attempts"] = property{Type: "integer", Minimum: new(0.0)}
	return retry
}

// withSessionsV17 adds the successors of sessionName and cookieConfig.
func withSessionsV17(session property) property {
	name := property{Type: "string", MinLength: new(int64(1)), MaxLength: new(int64(256)), Pattern: `^[A-Za-z0-9!#$%&'*+\-.^_\x60|~]+$`}
	session.Properties["header"] = property{Type: "object", Required: []string{"name"}, Properties: properties{"name": name}}
	session.Properties["cookie"] = property{Type: "object", Properties: properties{
		"lifetimeType": enumSchema("Session", "Permanent", "Session"),
		"name":         name,
		"path":         {Type: "string", MaxLength: new(int64(1024))},
	}}
	session.XValidations = append(session.XValidations, apiextensions.ValidationRules{
		{
			Rule:    "!has(self.cookie) || self.cookie.lifetimeType != 'Permanent' || has(self.absoluteTimeout)",
			Message: "a cookie with lifetimeType Permanent requires absoluteTimeout",
		},
		{Rule: "!has(self.cookie) || self.type == 'Cookie'", Message: "cookie requires type Cookie"},
		{Rule: "!has(self.header) || self.type == 'Header'", Message: "header requires type Header"},
		{
			Rule:    "!(has(self.cookie) || has(self.header)) || !(has(self.sessionName) || has(self.cookieConfig))",
			Message: "cookie and header replace sessionName and cookieConfig; remove the older fields",
		},
	}...)
	return session
}

func durationSchema() property {
	return property{Type: "string", Pattern: `^([0-9]{1,5}(h|m|s|ms)){1,4}$`}
}

func enumSchema(byDefault apiextensions.JSON, values ...apiextensions.JSON) property {
	return property{Type: "string", Default: &byDefault, Enum: values}
}
