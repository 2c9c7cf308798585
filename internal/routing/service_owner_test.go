package routing

import (
	"testing"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/routing/key"
)

func TestOlderGatewayCannotTakeAnExistingSharedService(t *testing.T) {
	older, owner := key.Name{Namespace: "a", Name: "b-c"}, key.Name{Namespace: "a-b", Name: "c"}
	for name, parameters := range map[string]string{"the owner is valid": "", "the owner is invalid": "missing"} {
		t.Run(name, func(t *testing.T) {
			r := newWithServices(t)
			specs := r.apply(classOf("x"), gatewayOf(older, "x", "", 1), gatewayOf(owner, "x", parameters, 2), serviceOf(owner, "x", false, 10007, "192.0.2.2")).Infrastructure
			if !specs[older].Keep || specs[owner].Keep != (parameters != "") {
				t.Errorf("the older Gateway wants %+v, and the owner %+v", specs[older], specs[owner])
			}
			if f := r.apply(object.Change{Key: owner.Object(object.Gateway)}).Infrastructure[older]; f == nil || f.Keep {
				t.Errorf("without the owner, the older Gateway wants %+v", f)
			}
		})
	}
}
