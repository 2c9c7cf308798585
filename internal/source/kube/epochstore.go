package kube

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	coreac "k8s.io/client-go/applyconfigurations/core/v1"
	coreclient "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
)

// EpochAnnotation is the ConfigMap annotation that stores the epoch as a decimal number.
const EpochAnnotation = "config.aether.io/epoch"

const epochManager = "aether-controller-epoch"

// annotation stores the epoch in a ConfigMap annotation.
type annotation struct {
	client coreclient.CoreV1Interface
	at     types.NamespacedName
}

// NewEpochStore returns an epoch store backed by a ConfigMap, which is created if needed. The client needs
// get, patch and create on it. This call does not contact the API server.
func NewEpochStore(config *rest.Config, at types.NamespacedName) (EpochStore, error) {
	if config == nil || at.Name == "" {
		return nil, errors.New("epoch store: a client configuration and a ConfigMap name are required")
	}
	client, err := coreclient.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	return annotation{client, at}, nil
}

// Load returns the stored epoch. A missing or malformed annotation counts as 0.
func (a annotation) Load(ctx context.Context) (uint64, error) {
	m, err := a.client.ConfigMaps(a.at.Namespace).Get(ctx, a.at.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return 0, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read epoch: %w", err)
	}
	return position(m.Annotations[EpochAnnotation]), nil
}

// Save stores the epoch. It uses its own field manager, so that it and the writer of the ConfigMap's
// data can apply in any order without removing each other's fields.
func (a annotation) Save(ctx context.Context, epoch uint64) error {
	apply := coreac.ConfigMap(a.at.Name, a.at.Namespace).WithAnnotations(map[string]string{EpochAnnotation: strconv.FormatUint(epoch, 10)})
	if _, err := a.client.ConfigMaps(a.at.Namespace).Apply(ctx, apply, metav1.ApplyOptions{FieldManager: epochManager, Force: true}); err != nil {
		return fmt.Errorf("write epoch: %w", err)
	}
	return nil
}
