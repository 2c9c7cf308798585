package file

import (
	"fmt"
	"strings"
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/ingress"
)

const shopIngress = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: shop
  annotations:
    example.com/size: 1m
spec:
  defaultBackend:
    service: {name: web, port: {number: 80}}
`

func TestRejectedEditClosesAnIngressOnlyIfItChangesAnnotations(t *testing.T) {
	shop := object.Key{Kind: object.Ingress, Namespace: "default", Name: "shop"}
	edit := func(pairs ...string) string { return strings.NewReplacer(pairs...).Replace(shopIngress) }
	const auth = "example.com/auth-type: basic\n"
	for name, c := range map[string]struct {
		text   string
		closed bool
	}{
		"a boolean":                          {edit("1m\n", "1m\n    example.com/redirect: true\n    "+auth), true},
		"an annotation and a bad port":       {edit("1m\n", "1m\n    "+auth, "80", "0"), true},
		"an annotation in the metadata":      {edit("1m\n", "1m\n  "+auth), true},
		"an annotation in the spec":          {shopIngress + "  annotations:\n    " + auth, true},
		"a syntax error in an annotation":    {edit("1m\n", "1m\n     "+auth), true},
		"an annotation and a syntax error":   {edit("1m\n", "1m\n    "+auth, "80}}", "80}"), true},
		"an annotation before a bad one":     {edit("1m\n", "1m\n    "+auth) + "---\n" + broken, true},
		"an annotation that hides the name":  {edit("  name: shop\n", "", "1m\n", "1m\n    "+auth+"    name: shop\n"), true},
		"a syntax error that hides the name": {edit("  name: shop\n", "", "1m\n", "1m\n     "+auth), true},
		"only a bad port":                    {edit("80", "0"), false},
		"only a syntax error in the spec":    {edit("80}}", "80}"), false},
		"only a bad later document":          {shopIngress + "---\n" + broken, false},
	} {
		t.Run(name, func(t *testing.T) {
			r := newRig(t)
			check := func(closed bool) {
				t.Helper()
				annotations := r.object(shop.String()).GetAnnotations()
				if got := annotations[ingress.RejectedAnnotations] == "true"; got != closed || closed && r.refused[shop] == "" || annotations["example.com/size"] != "1m" {
					t.Errorf("annotations %v with the rejection %q, want closed = %t", annotations, r.refused[shop], closed)
				}
			}
			r.write("shop.yaml", shopIngress)
			r.start()
			r.write("shop.yaml", c.text)
			r.until("the edit is reported", func() bool { return len(r.last.Problems) > 0 })
			if got := fmt.Sprint(r.last.Problems); strings.Contains(got, closedNote) != c.closed {
				t.Errorf("problems: %s", got)
			}
			check(c.closed)
			r.restart()
			check(c.closed)
			r.write("shop.yaml", shopIngress)
			r.problems()
			check(false)
		})
	}
}
