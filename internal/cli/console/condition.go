package console

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/cli/printer"
)

// condition is a row in the table of an object's conditions.
type condition struct {
	metav1.Condition
	Parent string
	Tone   tone
}

func conditionsOf(parts []printer.ConditionGroup) (list []condition) {
	for _, part := range parts {
		label := part.Part.String()
		if part.Part.Kind == printer.AncestorPart {
			label = part.Part.Name
		}
		for _, c := range part.Conditions {
			t := bad
			if printer.IsHealthy(c) {
				t = good
			} else if c.Status == metav1.ConditionUnknown {
				t = neutral
			}
			list = append(list, condition{c, label, t})
		}
	}
	return list
}
