package compare

import (
	"regexp"
	"strings"
)

// Snippets are searched and not parsed, because those that Aether rejects need a comparison most.
var (
	snippetComment   = regexp.MustCompile(`(?m)(?:^|\s)#.*`)
	snippetLocation  = regexp.MustCompile(`\blocation\s+(=|\^~|~\*?)?\s*("[^"]*"|'[^']*'|[^\s{]+)\s*\{`)
	snippetCondition = regexp.MustCompile(`\b(?:if\s*\(|(?:rewrite|limit_except|include)\s|\w+_by_lua)`)
)

// snippets plans requests for the location blocks of nginx snippets, which often deny a path.
func (d *deriver) snippets(ingress string, origins []origin, a annotations) {
	for _, name := range []string{"server-snippet", "configuration-snippet"} {
		source, text := ingress+" "+name, snippetComment.ReplaceAllString(a[name], "")
		for _, found := range snippetLocation.FindAllStringSubmatch(text, -1) {
			if path := strings.Trim(found[2], `"'`); !strings.HasPrefix(path, "@") { // no URL selects a named location
				d.add(source, origins, match{paths: locationPaths(found[1], path)})
			}
		}
		if snippetCondition.MatchString(text) {
			d.plan.addGap(source, "no requests are derived from conditions, rewrites or scripts; compare real URLs with --urls")
		}
	}
}

func locationPaths(modifier, path string) []string {
	switch modifier {
	case "=":
		return []string{path}
	case "", "^~":
		return prefixExamples(path)
	}
	return pathExamples(path, ".*(?:"+path+").*")
}
