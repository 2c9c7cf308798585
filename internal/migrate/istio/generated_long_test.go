//go:build long && component

package istio_test

import "testing"

func TestLongGeneratedInstallations(t *testing.T) {
	before := *scale
	t.Cleanup(func() { *scale = before })
	*scale *= 20
	t.Run("pods", TestWorkloadsAllowNothingThatIstioDenies)
	t.Run("order", TestTheFirstMatchWins)
	t.Run("gateways", TestGatewaysAllowNothingThatIstioDenies)
}
