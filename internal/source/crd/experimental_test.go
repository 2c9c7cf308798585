package crd

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apiextensions-apiserver/pkg/apis/apiextensions"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"sigs.k8s.io/yaml"

	"aether.io/aether/test/framework/programs"
)

func TestExperimentalFieldsMatchTheGatewayAPI(t *testing.T) {
	programs.Track(t, "go.mod")
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "sigs.k8s.io/gateway-api").Output()
	if err != nil {
		t.Fatal(err)
	}
	for resource, fields := range map[string]properties{
		"httproutes": {"retry": retrySchema(), "sessionPersistence": sessionSchema()},
		"grpcroutes": {"sessionPersistence": sessionSchema()},
	} {
		text, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(dir)), "config/crd/experimental/gateway.networking.k8s.io_"+resource+".yaml"))
		if err != nil {
			t.Fatal(err)
		}
		var definition apiextensionsv1.CustomResourceDefinition
		if err := yaml.Unmarshal(text, &definition); err != nil {
			t.Fatal(err)
		}
		var rule property
		external := definition.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"].Properties["rules"].Items.Schema
		if err := apiextensionsv1.Convert_v1_JSONSchemaProps_To_apiextensions_JSONSchemaProps(external, &rule, nil); err != nil {
			t.Fatal(err)
		}
		prose := cmp.Options{cmpopts.IgnoreFields(property{}, "Description"), cmpopts.IgnoreFields(apiextensions.ValidationRule{}, "Message")}
		for name, own := range fields {
			if diff := cmp.Diff(rule.Properties[name], own, prose); diff != "" {
				t.Errorf("%s: %s (-Gateway API +Aether):\n%s", resource, name, diff)
			}
		}
	}
}
