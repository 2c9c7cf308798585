package kube

import (
	"slices"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"aether.io/aether/internal/routing/condition"
)

func TestOptionalGatewayConditionsAreRemoved(t *testing.T) {
	stored := []metav1.Condition{{Type: "example.com/Other"}, {Type: condition.Effective}, {Type: "InsecureFrontendValidationMode"}}
	if got := mergeGatewayConditions(stored, stored[1:]); !slices.Equal(got, stored) {
		t.Errorf("while they apply: got %v, want %v", got, stored)
	}
	if got := mergeGatewayConditions(stored, nil); !slices.Equal(got, stored[:1]) {
		t.Errorf("afterwards: got %v, want %v", got, stored[:1])
	}
}

func TestListenerConditionsOfOtherWritersAreKept(t *testing.T) {
	stored := []metav1.Condition{{Type: "example.com/Other", ObservedGeneration: 1}, {Type: "Accepted"}, {Type: "OverlappingTLSConfig"}}
	wanted := []metav1.Condition{{Type: "Accepted", ObservedGeneration: 2}}
	if got, want := mergeListenerConditions(stored, wanted), slices.Concat(stored[:1], wanted); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	full := slices.Repeat(stored[:1], maxConditions)
	if got, want := mergeListenerConditions(full, wanted), slices.Concat(full[1:], wanted); !slices.Equal(got, want) {
		t.Errorf("with a full list: got %v, want %v", got, want)
	}
}
