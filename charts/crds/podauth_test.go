package crds_test

import "testing"

func TestAdmissionOfChecks(t *testing.T) {
	const (
		providers = `providers: [{issuer: "https://login.test"}]`
		jwt       = "jwt: {" + providers + "}, "
		deny      = "rules: [{action: Deny, ports: [80], notJWT: {}}]"
		service   = "protocol: GRPC, backendRef: {name: opa, port: 1}"
		external  = "rules: [{action: External, ports: [80]}]"
	)
	for _, tc := range [][2]string{
		{jwt + deny, ""},
		{jwt + `rules: [{action: Deny, ports: [80], jwt: {issuers: ["https://login.test"]}}]`, ""},
		{"external: {" + service + "}, " + external, ""},

		{deny, "require each other"},
		{external, "require each other"},
		{jwt + "rules: [{action: Deny}]", "require each other"},
		{jwt + "rules: [{action: Deny, notJWT: {}}]", "require ports"},
		{jwt + "rules: [{action: Deny, ports: [80], jwt: {issuers: [other]}}]", "must be listed"},
		{jwt + "rules: [{action: Allow, from: [{namespace: a}], ports: [80], notJWT: {}}]", "can omit its token"},
		{"jwt: {providers: [{issuer: name}]}, " + deny, "not a URL"},
		{"jwt: {providers: [{issuer: name, keys: {}}]}, " + deny, "exactly one"},
		{"jwt: {" + providers + ", claimHeaders: [{claim: sub, header: X-Forwarded-Client-Cert}]}, " + deny, "cannot set"},
		{"jwt: {" + providers + ", fromHeader: x-a, claimHeaders: [{claim: sub, header: X-A}]}, " + deny, "cannot set"},
		{"external: {" + service + ", identityHeaders: [X-Forwarded-Client-Cert]}, " + external, "the mesh sets"},
		{"external: {" + service + ", path: /a}, " + external, "require protocol HTTP"},
	} {
		expectAdmission(t, "AccessPolicy", tc[0], tc[1])
	}
}
