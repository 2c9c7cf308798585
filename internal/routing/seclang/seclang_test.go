package seclang

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	const level = "SecAction \\\n \"id:900000,phase:1,\\\n pass,nolog,setvar:'tx.blocking_paranoia_level=3'\""
	for text, want := range map[string]string{
		"# on\r\nsecruleengine on\r\nSecAuditLog /dev/stdout": `{"mode":"Enforce",`,
		"SecRuleEngine On\nInclude @recommended-conf":         `"Audit"`,
		"SecRequestBodyAccess Off":                            `"bodyLimitKiB":0`,
		`SecRuleRemoveById 1 "5-7"`:                           `[{"id":1},{"id":5,"through":7}]`,
		"SecRuleRemoveById 1\nInclude @owasp_crs/*.conf":      `{"mode":"","CoreRules":true}`,
		level: `"paranoiaLevel":3`,
		`SecAction "id:1,setvar:tx.allowed_methods=GET HEAD POST OPTIONS PUT PATCH DELETE"`: `"mode"`,

		`SecAction "id:1,setvar:tx.allowed_methods=GET"`: "no custom rules",
		"Include @owasp_crs/*.conf\n" + level:            "before the rule set",
		"\nSecRule ARGS a deny":                          `line 2: "SecRule"`,
		`SecAction "id:1,deny" \`:                        "no custom rules",
		"SecAuditEngine Off SecRule ARGS a deny":         "its own line",
		"SecRuleEngine yes":                              "must be On",
		"Include /etc/own.conf":                          "is unknown",
		"SecRuleRemoveById 7-5":                          "not a rule ID",
		"SecRuleRemoveById 99999999999":                  "not a rule ID",
		"SecRuleRemoveById" + strings.Repeat(" 1", 257):  "at most 256",
	} {
		var c Config
		err := c.Read(text)
		got, _ := json.Marshal(c)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
