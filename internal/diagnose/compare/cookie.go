package compare

import (
	"maps"
	"slices"
	"strings"
)

// addCookies adds the attributes of each cookie. All cookies with a random name share one property.
func (ps properties) addCookies(lines []string, random map[string]bool) {
	byName := map[string][]string{}
	for _, line := range lines {
		name, attributes := parseCookie(line)
		if random[name] {
			name = "with a random name"
		}
		byName[name] = append(byName[name], attributes)
	}
	for name, list := range byName {
		slices.Sort(list)
		ps[property{Cookie, name}] = public(strings.Join(list, " and "))
	}
}

// randomCookieNames returns the names that only one response of several rounds sets. Logins put their state into such names.
func randomCookieNames(rounds []Round) map[string]bool {
	random := map[string]bool{}
	for _, r := range rounds {
		for _, line := range slices.Concat(r.Old.Header.Values("Set-Cookie"), r.New.Header.Values("Set-Cookie")) {
			name, _ := parseCookie(line)
			_, seen := random[name]
			random[name] = !seen && len(rounds) > 1
		}
	}
	return random
}

// parseCookie returns the name of a cookie, and the attributes that browsers obey in a canonical form (RFC 6265, 5.2).
func parseCookie(line string) (name, attributes string) {
	pair, rest, _ := strings.Cut(line, ";")
	name, content, named := strings.Cut(pair, "=")
	if !named {
		name, content = "without a name", pair
	}
	found := map[string]string{}
	for attribute := range strings.SplitSeq(rest, ";") {
		key, text, _ := strings.Cut(attribute, "=")
		key, text = strings.ToLower(strings.TrimSpace(key)), strings.TrimSpace(text)
		switch key {
		case "secure", "httponly", "partitioned", "expires": // the date moves with the clock
			found[key] = key
		case "domain", "samesite", "priority":
			found[key] = key + "=" + strings.TrimPrefix(strings.ToLower(text), ".")
		case "path", "max-age":
			found[key] = key + "=" + text
		}
	}
	if found["max-age"] != "" { // it takes precedence
		delete(found, "expires")
	}
	list := []string{"*"}
	if strings.TrimSpace(content) == "" {
		list = []string{"(empty)"}
	}
	list = append(list, slices.Sorted(maps.Values(found))...)
	return strings.TrimSpace(name), strings.Join(list, "; ")
}
