package cli

import "testing"

func TestTraceDecidesWhatIsInsideTheCluster(t *testing.T) {
	checkTraces(t, "boundary",
		"tcp://10.0.0.9:9100 --from pod/shop/web", "tcp://10.0.0.9:9100 --from pod/shop/scraper",
		"tcp://db:5432 --from pod/shop/web", "tcp://db:5432 --from pod/shop/scraper", "tcp://db:6432 --from pod/shop/scraper")
}
