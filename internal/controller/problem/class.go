package problem

import (
	"fmt"

	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"aether.io/aether/internal/model/object"
	"aether.io/aether/internal/source"
)

// TerminatingClasses returns a warning for each of the controller's GatewayClasses that is being
// deleted. The deletion blocks while Gateways use the class, and no status explains that.
func TerminatingClasses(in Lister, controllerName gatewayv1.GatewayController) []source.Problem {
	var out []source.Problem
	for _, o := range in.Objects(object.GatewayClass) {
		class, ok := o.(*gatewayv1.GatewayClass)
		if !ok || class.DeletionTimestamp == nil || class.Spec.ControllerName != controllerName {
			continue
		}
		var users []string
		for _, g := range in.Objects(object.Gateway) {
			if gw, ok := g.(*gatewayv1.Gateway); ok && string(gw.Spec.GatewayClassName) == class.Name {
				users = append(users, gw.Namespace+"/"+gw.Name)
			}
		}
		detail := "no Gateway uses it, so it will be removed shortly"
		if n := len(users); n > 0 {
			detail = fmt.Sprintf("waiting for its %d Gateways, such as %s, to be deleted; they are still served", n, users[0])
		}
		out = append(out, source.Problem{
			Severity: source.Warning, Object: string(object.GatewayClass) + "/" + class.Name, Since: class.DeletionTimestamp.Time, Message: "is being deleted: " + detail,
		})
	}
	return out
}

// Lister lists the current objects of a kind.
type Lister interface {
	Objects(kind object.Kind) []object.Object
}
