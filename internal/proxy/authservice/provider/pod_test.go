package provider

import "testing"

func TestPodMayDial(t *testing.T) {
	for address, want := range map[string]bool{
		"10.0.0.1:80": true, "[2001:db8::1]:443": true, "127.0.0.1:9191": true, "[::1]:9191": true,
		"169.254.169.254:80": false, "[::ffff:169.254.169.254]:80": false, "[fe80::1%eth0]:80": false, "[fd00:ec2::254]:80": false,
		"0.0.0.0:80": false, "name:80": false,
	} {
		if got := podMayDial(address); got != want {
			t.Errorf("podMayDial(%s) = %t", address, got)
		}
	}
}

func TestQualify(t *testing.T) {
	for address, want := range map[string]string{
		"opa:80": "opa.shop.svc:80", "opa.policy:80": "opa.policy:80", "localhost:80": "localhost:80", "[::1]:80": "[::1]:80",
	} {
		if got := qualify(address, "shop"); got != want {
			t.Errorf("qualify(%s) = %s, want %s", address, got, want)
		}
	}
}
