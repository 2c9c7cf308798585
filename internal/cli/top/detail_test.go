package top

import (
	"testing"

	"aether.io/aether/internal/process/inspect"
)

func TestAnUndeliveredConnectionCountsForTheCallToItsPort(t *testing.T) {
	var byIP, byService, refused detail
	for _, d := range []*detail{&byIP, &byService, &refused} {
		d.Kind, d.Count = inspect.Connections, 1
		d.Endpoint.Address, d.Endpoint.Meshed = "10.0.0.1", true
	}
	byService.Service, byService.Endpoint.Port = "shop/db", 3306
	refused.Kind, refused.Endpoint.Port = inspect.Undelivered, 3306
	failed := undelivered([]*detail{&byIP, &byService, &refused})
	if len(failed) != 1 || failed[0].Service != "shop/db" || byIP.Count != 1 {
		t.Errorf("the failure counts for another call than that to shop/db; %d calls to the pod IP are left", byIP.Count)
	}
}
