package analyze_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"aether.io/aether/internal/diagnose/analyze"
	"aether.io/aether/internal/diagnose/analyze/code"
)

func namespace(name, labels string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}}}\n", name, labels)
}

// meshRoute returns an HTTPRoute on the Service shop/cart, which is also its backend.
func meshRoute(namespace, name, parent, spec string) string {
	return fmt.Sprintf(`---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {namespace: %s, name: %s}
spec: {parentRefs: [{kind: Service, namespace: shop, name: cart, %s}], rules: [{backendRefs: [{namespace: shop, name: cart, port: 80}]}], %s}
`, namespace, name, parent, spec)
}

func TestServiceParents(t *testing.T) {
	const (
		core    = `group: ""`
		managed = `aether.io/managed: "true"`
		service = "---\n{apiVersion: v1, kind: Service, metadata: {namespace: shop, name: cart}, spec: {selector: {app: cart}, ports: [{name: http, port: 80}, {name: sql, port: 5432}]}}\n"
		tuning  = "---\n{apiVersion: config.aether.io/v1, kind: MeshConfig, metadata: {namespace: shop, name: default}, spec: {}}\n"
	)
	shop, producer, consumer := namespace("shop", managed), meshRoute("shop", "a", core, ""), meshRoute("web", "a", core, "")
	withMesh := func(scope code.Scope, state analyze.MeshState) analyze.Config {
		c := config(scope)
		c.Mesh = state
		return c
	}
	partial, complete := config(code.Anywhere), config(code.Complete)
	for name, c := range map[string]struct {
		config          analyze.Config
		manifests, want string
	}{
		"no cluster IP or Namespace":          {complete, service + producer, ""},
		"group core":                          {complete, service + meshRoute("shop", "a", "group: core", ""), ""},
		"default group":                       {complete, service + meshRoute("shop", "a", "port: 80", ""), "warning AET2006"},
		"absent Service":                      {partial, producer, "info AET0006, info AET0006"},
		"absent Service with a named port":    {partial, meshRoute("shop", "a", core+", port: 81, sectionName: web", ""), "info AET0006, info AET0006"},
		"missing Service":                     {complete, shop + producer, "error AET2201, error AET2101"},
		"missing port":                        {partial, shop + service + meshRoute("shop", "a", core+", port: 81", ""), "error AET2201"},
		"missing port, possibly another mesh": {partial, service + meshRoute("shop", "a", core+", port: 81", ""), "warning AET2201"},
		"TCP port by name":                    {complete, shop + service + meshRoute("shop", "a", core+", sectionName: sql", ""), "error AET2203"},
		"TCP port by number":                  {complete, shop + service + meshRoute("shop", "a", core+", port: 5432", ""), "warning AET2206"},
		"consumer without its Namespace":      {complete, shop + service + consumer, "info AET0006"},
		"consumer outside the mesh":           {complete, shop + namespace("web", "") + service + consumer, "error AET2204"},
		"consumer does not shadow producer":   {complete, shop + namespace("web", managed) + service + producer + consumer, ""},
		"hostnames do not separate producers": {complete, service + producer + meshRoute("shop", "b", core, "hostnames: [b.example]"), "info AET2207, warning AET2009"},
		"mesh disabled":                       {withMesh(code.Complete, analyze.MeshDisabled), shop + service + meshRoute("shop", "a", core+", port: 81", ""), "warning AET2006"},
		"standalone":                          {config(code.Standalone), shop + service + producer, "warning AET2006"},
		"cluster without endpoints":           {withMesh(code.Cluster, analyze.MeshEnabled), shop + service + producer, "warning AET2106"},
		"MeshConfig of a managed namespace":   {complete, shop + tuning, ""},
		"MeshConfig with the mesh disabled":   {withMesh(code.Complete, analyze.MeshDisabled), shop + tuning, "info AET4005"},
		"valid labels":                        {partial, namespace("a", managed+", aether.io/mtls: permissive") + namespace("b", `aether.io/managed: "false"`), ""},
		"misspelled labels":                   {partial, namespace("a", `aether.io/managed: "True", aether.io/mtls: permisive`), "warning AET2208, warning AET2208"},
		"strict outside the mesh":             {partial, namespace("a", "aether.io/mtls: strict"), "warning AET2208"},
	} {
		t.Run(name, func(t *testing.T) {
			list := run(t, c.config, c.manifests)
			var got []string
			for _, f := range list {
				got = append(got, fmt.Sprintf("%s %s", f.Severity, f.Code))
			}
			if diff := cmp.Diff(c.want, strings.Join(got, ", ")); diff != "" {
				t.Errorf("(-want +got):\n%s\n%v", diff, list)
			}
		})
	}
}
