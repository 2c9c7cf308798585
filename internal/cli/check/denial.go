package check

import (
	"aether.io/aether/internal/identity/deny"
	"aether.io/aether/internal/model/mesh"
	"aether.io/aether/internal/model/plural"
)

// checkDenials reports the release's own pods that are on the denial list, and entries that deny nothing.
func checkDenials(f *facts, v *verdict) {
	if v.known(f.clients.err); !v.known(f.denials.err) {
		return
	}
	name := f.qualified("ConfigMap", deny.ConfigMapName)
	document := deny.Release{Namespace: f.namespace, TrustDomain: f.trustDomain}.Parse(f.denials.value)
	list := document.List()
	for _, p := range f.clients.value {
		client := deny.Client{Identity: mesh.Identity(f.trustDomain, &p.Pod), PodUID: string(p.UID)}
		if target, denied := list.Match(client); denied { // a pod replaces a denied serial number by itself
			why := "is denied by " + target.String()
			if entry, _ := document.Find(target); entry.Reason != "" {
				why += " (" + entry.Reason + ")"
			}
			v.fail("%s", why).about(p.String()).fix("if the denial is no longer needed: aetherctl identity allow %s", target.Value)
		}
	}
	for _, invalid := range document.Invalid {
		v.warn("key %s of %s denies nothing: %s", invalid.Name, name, invalid.Message).fix("correct or remove the entry")
	}
	v.ok("%s, and no proxy, agent or registrar is denied", plural.Count(list.Len(), "denial"))
}
