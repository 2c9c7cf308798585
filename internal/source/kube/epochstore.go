package kube

import (
	"context"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"

	"aether.io/aether/internal/model/object"
)

// EpochAnnotation is the ConfigMap annotation that stores the epoch as a decimal number.
const EpochAnnotation = "config.aether.io/epoch"

const epochManager = "aether-controller-epoch"

// annotation stores a number in a ConfigMap annotation.
type annotation struct {
	client       coreclient.CoreV1Interface
	at           types.NamespacedName
	key, manager string
}

// NewEpochStore returns an epoch store backed by a ConfigMap, which is created if needed. The client needs
// get, patch and create on it. This call does not contact the API server.
func NewEpochStore(config *rest.Config, at types.NamespacedName) (EpochStore, error) {
	return newAnnotation(config, at, EpochAnnotation, epochManager)
}

// NewPolicyRecords is like [NewEpochStore] for Config.PolicyRecords.
func NewPolicyRecords(config *rest.Config, at types.NamespacedName) ([]PolicyRecord, error) {
	auth, err := newAnnotation(config, at, AuthPoliciesAnnotation, "aether-controller-auth-policies")
	if err != nil {
		return nil, err
	}
	inspection, err := newAnnotation(config, at, InspectionPoliciesAnnotation, "aether-controller-inspection-policies")
	return []PolicyRecord{{object.AuthPolicy, AuthPoliciesAnnotation, auth}, {object.InspectionPolicy, InspectionPoliciesAnnotation, inspection}}, err
}

func newAnnotation(config *rest.Config, at types.NamespacedName, key, manager string) (EpochStore, error) {
	if config == nil || at.Name == "" {
		return nil, fmt.Errorf("annotation %s: a client configuration and a ConfigMap name are required", key)
	}
	client, err := coreclient.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	return annotation{client, at, key, manager}, nil
}

// Load returns the stored number. A missing or malformed annotation counts as 0.
func (a annotation) Load(ctx context.Context) (uint64, error) {
	m, err := a.client.ConfigMaps(a.at.Namespace).Get(ctx, a.at.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read annotation %s: %w", a.key, err)
	}
	return position(m.Annotations[a.key]), nil
}

// Save stores the number. It uses its own field manager, so that it and the writer of the ConfigMap's
// data can apply in any order without removing each other's fields.
func (a annotation) Save(ctx context.Context, number uint64) error {
	apply := coreac.ConfigMap(a.at.Name, a.at.Namespace).WithAnnotations(map[string]string{a.key: strconv.FormatUint(number, 10)})
	if _, err := a.client.ConfigMaps(a.at.Namespace).Apply(ctx, apply, metav1.ApplyOptions{FieldManager: a.manager, Force: true}); err != nil {
		return fmt.Errorf("write annotation %s: %w", a.key, err)
	}
	return nil
}
