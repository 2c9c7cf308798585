package fleet

import (
	"time"

	"aether.io/aether/internal/model/resource"
)

// Progress is the rollout progress of one change across the connected proxies of a scope.
type Progress struct {
	Connected int             // connected proxies
	Reached   int             // connected proxies that acknowledged everything up to the change, with nothing pending
	Running   int             // proxies in Reached that run the current version of the queried resources
	Refused   []resource.Name // queried resources whose current version a proxy rejects; sorted
	Differed  int             // largest number of resources that were out of date on a proxy when it connected
	At        time.Time       // time of the latest acknowledgment considered; zero if there was none
}
