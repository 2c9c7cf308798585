package observe

import (
	"encoding/json"
	"testing"

	"aether.io/aether/test/framework/must"
)

func TestCriteriaCoverOnlyNarrowerOnes(t *testing.T) {
	access := func(fields string) string { return `{"access":{` + fields + `}}` }
	rule := func(list, fields string) string {
		return access(`"` + list + `":[{"principals":["td/"],` + fields + `}]`)
	}
	request := func(fields string) string { return rule("allow", `"requests":[{`+fields+`}]`) }
	outside := func(fields string) string { return `{"egress":{"allow":[{` + fields + `}]}}` }
	for _, c := range []struct{ wide, narrow string }{
		{`{}`, access(``)},
		{`{}`, `{"egress":{}}`},
		{access(`"grants":[{"principal":"td/"}]`), access(`"grants":[{"principal":"td/a","port":80}]`)},
		{access(`"grants":[{"principal":"td/"}]`), request(``)},
		{request(`"paths":["/a","/b"]`), request(`"paths":["/a"]`)},
		{request(``), request(`"methods":["GET"]`)},
		{request(``), request(`"notMethods":["GET"]`)},
		{request(``), request(`"notPaths":["/a"]`)},
		{request(``), request(`"headers":[{"name":"a","values":["b"]}]`)},
		{access(``), rule("deny", `"name":"a"`)},
		{rule("deny", `"name":"a","ports":[80]`), rule("deny", `"name":"b"`)},
		{rule("deny", `"notPrincipals":["td/a"]`), rule("deny", `"name":"a"`)},
		{`{"access":{},"plaintext":[{"port":80}]}`, `{"access":{},"plaintext":[{"port":80,"source":"10.0.0.0/8"}]}`},
		{outside(`"host":"10.0.0.0/8"`), outside(`"host":"10.0.0.0/9"`)},
		{outside(`"host":"a.test"`), outside(`"host":"a.test","port":80`)},
		{outside(`"host":"a.test","byAddress":true`), outside(`"host":"a.test"`)},
		{outside(`"host":"*.test","byAddress":true`), outside(`"host":"a.test","byAddress":true`)},
		{`{"egress":{"boundary":{"allPods":true}}}`, `{"egress":{}}`},
		{`{"egress":{}}`, `{"egress":{"boundary":{"checkEndpoints":true}}}`},
	} {
		var wide, narrow Criteria
		must.NoError(t, json.Unmarshal([]byte(c.wide), &wide))
		must.NoError(t, json.Unmarshal([]byte(c.narrow), &narrow))
		if !wide.Covers(narrow) || narrow.Covers(wide) || !narrow.Covers(narrow) {
			t.Errorf("%s is not strictly wider than %s", c.wide, c.narrow)
		}
	}
}
