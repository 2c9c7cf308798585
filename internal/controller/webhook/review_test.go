package webhook

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	admissionv1 "k8s.io/api/admission/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	configv1 "aether.io/aether/api/config/v1"
	"aether.io/aether/internal/model/meshconfig"
)

func TestVerdicts(t *testing.T) {
	type verdict struct {
		Allowed  bool
		Message  string
		Causes   []string // field: message
		Warnings []string
	}
	invalid := meshConfigJSON("shop", "default", `{"proxy":{"traceSampleRate":2,"tracingEnabled":"x","accessLogSuccessSampleRate":101}}`)
	denied := verdict{
		Message: `spec.proxy.accessLogSuccessSampleRate: must be less than or equal to 100, got 101; spec.proxy.traceSampleRate: must be greater than or equal to 0 and less than or equal to 1, got 2; spec.proxy.tracingEnabled: want true or false, got "x"`,
		Causes: []string{
			"spec.proxy.accessLogSuccessSampleRate: must be less than or equal to 100, got 101",
			"spec.proxy.traceSampleRate: must be greater than or equal to 0 and less than or equal to 1, got 2",
			`spec.proxy.tracingEnabled: want true or false, got "x"`,
		},
	}
	named := "metadata.name: want \"default\", got \"mine\""
	for name, tc := range map[string]struct {
		sys       meshconfig.System
		op        admissionv1.Operation
		sub       string
		obj, old  []byte
		release   string // spec
		want      verdict
		asRelease bool // the object is in the release namespace
	}{
		"valid create":                         {sys: on, op: "CREATE", obj: meshConfigJSON("shop", "default", `{"proxy":{"traceSampleRate":0.5}}`), want: verdict{Allowed: true}},
		"no spec":                              {sys: on, op: "CREATE", obj: meshConfigJSON("shop", "default", `null`), want: verdict{Allowed: true}},
		"each violation is named":              {sys: on, op: "CREATE", obj: invalid, want: denied},
		"invalid update":                       {sys: on, op: "UPDATE", obj: invalid, old: meshConfigJSON("shop", "default", `{}`), want: denied},
		"another name":                         {sys: on, op: "CREATE", obj: meshConfigJSON("shop", "mine", `{}`), want: verdict{Message: named, Causes: []string{named}}},
		"snake_case field name":                {sys: on, op: "CREATE", obj: meshConfigJSON("shop", "default", `{"proxy":{"trace_sample_rate":-1}}`), want: verdict{Message: "spec.proxy.traceSampleRate: must be greater than or equal to 0 and less than or equal to 1, got -1", Causes: []string{"spec.proxy.traceSampleRate: must be greater than or equal to 0 and less than or equal to 1, got -1"}}},
		"unchanged invalid spec is allowed":    {sys: on, op: "UPDATE", obj: invalid, old: invalid, want: verdict{Allowed: true, Warnings: denied.Causes}},
		"invalid spec can be fixed":            {sys: on, op: "UPDATE", obj: meshConfigJSON("shop", "default", `{}`), old: invalid, want: verdict{Allowed: true}},
		"deletion is not validated":            {sys: on, op: "DELETE", old: invalid, want: verdict{Allowed: true}},
		"status update is not validated":       {sys: on, op: "UPDATE", sub: "status", obj: invalid, want: verdict{Allowed: true}},
		"unknown fields cause warnings":        {sys: on, op: "CREATE", obj: meshConfigJSON("shop", "default", `{"proxy":{"accessLogEnabled":true},"mesh":{"mtls":1}}`), want: verdict{Allowed: true, Warnings: []string{"spec.mesh is an unknown field and has no effect", "spec.proxy.accessLogEnabled is an unknown field and has no effect; did you mean spec.proxy.accessLogsEnabled?"}}},
		"ineffective field causes a warning":   {op: "CREATE", obj: meshConfigJSON("shop", "default", `{"proxy":{"traceSampleRate":0.5}}`), want: verdict{Allowed: true, Warnings: []string{"spec.proxy.traceSampleRate has no effect: tracing is disabled by system config"}}},
		"warning names the release MeshConfig": {sys: on, op: "CREATE", release: "{proxy: {tracingEnabled: false}}", obj: meshConfigJSON("shop", "default", `{"proxy":{"traceSampleRate":0.5}}`), want: verdict{Allowed: true, Warnings: []string{"spec.proxy.traceSampleRate has no effect: tracing is disabled by MeshConfig aether-system/default"}}},
		"release MeshConfig uses its new spec": {sys: on, op: "UPDATE", release: "{proxy: {tracingEnabled: false}}", asRelease: true, obj: meshConfigJSON("aether-system", "default", `{"proxy":{"traceSampleRate":0.5}}`), want: verdict{Allowed: true}},
	} {
		t.Run(name, func(t *testing.T) {
			r := start(t, Config{System: tc.sys, Release: func() *configv1.MeshConfig { return load(t, tc.release) }})
			in := review(tc.op, tc.obj, tc.old)
			in.Request.SubResource = tc.sub
			if tc.asRelease {
				in.Request.Namespace = "aether-system"
			}
			answer := r.ask(in)
			got := verdict{Allowed: answer.Allowed, Warnings: answer.Warnings}
			if answer.Result != nil {
				got.Message = answer.Result.Message
				if answer.Result.Code != 422 || answer.Result.Reason != metav1.StatusReasonInvalid || answer.Result.Details.Name != "default" {
					t.Errorf("denied with %+v", answer.Result)
				}
				for _, c := range answer.Result.Details.Causes {
					got.Causes = append(got.Causes, c.Field+": "+c.Message)
				}
			}
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			result := resultAllowed
			switch {
			case !tc.want.Allowed:
				result = resultDenied
			case len(tc.want.Warnings) > 0:
				result = resultWarned
			}
			if n := r.count(result); n != 1 {
				t.Errorf("%v reviews are counted as %s", n, result)
			}
		})
	}
}

func load(t *testing.T, spec string) *configv1.MeshConfig {
	t.Helper()
	if spec == "" {
		return nil
	}
	c, err := meshconfig.Load([]byte("apiVersion: config.aether.io/v1\nkind: MeshConfig\nmetadata: {name: default, namespace: aether-system}\nspec: " + spec))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// Warnings must stay few, short and printable for any input, or the API server silently drops them.
func TestWarningsAreBounded(t *testing.T) {
	fields := map[string]any{"a\n\"b\x1b": 1, strings.Repeat("é", 400): 2}
	for i := range 100 {
		fields[fmt.Sprintf("field%03d", i)] = i
	}
	spec, err := json.Marshal(fields)
	if err != nil {
		t.Fatal(err)
	}
	got := start(t, Config{System: on}).ask(review("CREATE", meshConfigJSON("shop", "default", string(spec)), nil))
	if !got.Allowed || len(got.Warnings) != maxWarnings+1 || got.Warnings[maxWarnings] != "and 87 more warnings" {
		t.Errorf("%v, %d warnings, the last is %q", got.Allowed, len(got.Warnings), got.Warnings[len(got.Warnings)-1])
	}
	all := bounded([]string{"spec.a\n\"b\x1b is not known", strings.Repeat("é", 400), "\xff"})
	for _, w := range slices.Concat(got.Warnings, all) {
		if len(w) > 256 || !utf8.ValidString(w) || strings.ContainsAny(w, "\n\x1b") {
			t.Errorf("%q", w)
		}
	}
}

func FuzzReview(f *testing.F) {
	for _, spec := range []string{"{}", "7", `{"proxy":{"traceSampleRate":2}}`, `{"proxy":{"x":1}}`, `{"proxy":null}`} {
		for _, op := range []admissionv1.Operation{"CREATE", "UPDATE", "DELETE", ""} {
			body, err := json.Marshal(review(op, meshConfigJSON("shop", "default", spec), nil))
			if err != nil {
				f.Fatal(err)
			}
			f.Add(body)
		}
	}
	f.Add([]byte(`{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"x"}}`))
	j := validator{namespace: "aether-system", release: func() *configv1.MeshConfig { return nil }}
	f.Fuzz(func(t *testing.T, body []byte) {
		answer, result, err := j.review(body)
		if (err == nil) != (result != resultMalformed) {
			t.Fatalf("%s, %v", result, err)
		}
		if err != nil {
			return
		}
		var in, out admissionv1.AdmissionReview
		if err := json.Unmarshal(answer, &out); err != nil || out.Response == nil {
			t.Fatalf("answered %s: %v", answer, err)
		}
		if err := json.Unmarshal(body, &in); err != nil || in.Request.UID != out.Response.UID {
			t.Fatalf("%s is answered %s", body, answer)
		}
		if !out.Response.Allowed && (out.Response.Result == nil || out.Response.Result.Message == "") {
			t.Fatalf("denied without a reason: %s", answer)
		}
	})
}
