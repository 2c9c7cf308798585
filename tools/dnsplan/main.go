// Command dnsplan prints the records that external-dns would create in an empty zone, one on each line. It reads the
// objects of a cluster as JSON from standard input. Its argument is the value of --label-filter.
//
// It runs the sources ingress and gateway-httproute and the planner, without the providers, which are slow to build.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/client-go/kubernetes"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"sigs.k8s.io/external-dns/endpoint"
	"sigs.k8s.io/external-dns/plan"
	"sigs.k8s.io/external-dns/source"
	"sigs.k8s.io/external-dns/source/wrappers"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	gateway "sigs.k8s.io/gateway-api/pkg/client/clientset/versioned"
	gatewayfake "sigs.k8s.io/gateway-api/pkg/client/clientset/versioned/fake"
)

// cluster holds the objects of each kind. It supplies the two clients that the sources use.
type cluster struct {
	source.ClientGenerator `json:"-"`

	Namespace   []*corev1.Namespace
	Ingress     []*networkingv1.Ingress
	Gateway     []*gatewayv1.Gateway
	ListenerSet []*gatewayv1.ListenerSet
	HTTPRoute   []*gatewayv1.HTTPRoute
}

func (c *cluster) KubeClient() (kubernetes.Interface, error) {
	client := kubefake.NewSimpleClientset()
	var err error
	for _, o := range c.Namespace {
		err = errors.Join(err, client.Tracker().Add(o))
	}
	for _, o := range c.Ingress {
		err = errors.Join(err, client.Tracker().Add(o))
	}
	return client, err
}

func (c *cluster) GatewayClient() (gateway.Interface, error) {
	client := gatewayfake.NewSimpleClientset()
	var err error
	for _, o := range c.Gateway { // Add would guess the resource "gatewaies"
		_, failed := client.GatewayV1().Gateways(o.Namespace).Create(context.Background(), o, metav1.CreateOptions{})
		err = errors.Join(err, failed)
	}
	for _, o := range c.ListenerSet {
		err = errors.Join(err, client.Tracker().Add(o))
	}
	for _, o := range c.HTTPRoute {
		err = errors.Join(err, client.Tracker().Add(o))
	}
	return client, err
}

func main() {
	if err := run(context.Background(), strings.Join(os.Args[1:], ",")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, labelFilter string) error {
	var objects cluster
	if err := json.NewDecoder(os.Stdin).Decode(&objects); err != nil {
		return fmt.Errorf("read the objects: %w", err)
	}
	filter, err := labels.Parse(labelFilter)
	if err != nil {
		return fmt.Errorf("read the label filter: %w", err)
	}
	var sources []source.Source
	for _, name := range []string{"ingress", "gateway-httproute"} {
		s, err := source.BuildWithConfig(ctx, name, &objects, &source.Config{LabelFilter: filter, GatewayListenerSets: true})
		if err != nil {
			return fmt.Errorf("start the source %s: %w", name, err)
		}
		sources = append(sources, s)
	}
	desired, err := wrappers.NewDedupSource(wrappers.NewMultiSource(sources, nil, false)).Endpoints(ctx)
	if err != nil {
		return fmt.Errorf("list the endpoints: %w", err)
	}
	p := plan.Plan{Desired: desired, ManagedRecords: []string{endpoint.RecordTypeA, endpoint.RecordTypeAAAA, endpoint.RecordTypeCNAME}}
	for _, record := range p.Calculate().Changes.Create {
		slices.SortFunc(record.ProviderSpecific, func(a, b endpoint.ProviderSpecificProperty) int { return strings.Compare(a.Name, b.Name) })
		fmt.Println(strings.Join(strings.Fields(record.String()), " "))
	}
	return nil
}
