package nginx

import (
	"fmt"
	"os"
	"regexp"
	"testing"
)

func TestReferenceAgreesWithTheCatalog(t *testing.T) {
	page, err := os.ReadFile("../../../../docs/reference/ingress-controllers.md")
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, s := range Catalog() {
		if seen[s.Name] || s.Text == "" {
			t.Errorf("%s is listed twice, or has no text", s.Name)
		}
		seen[s.Name] = true
		cells := fmt.Sprintf("| %s | %s |", s.Support, s.Text)
		if !regexp.MustCompile("`--" + s.Name + "`[^|]*" + regexp.QuoteMeta(cells)).Match(page) {
			t.Errorf("the reference has no row for --%s that ends with %s", s.Name, cells)
		}
	}
}
