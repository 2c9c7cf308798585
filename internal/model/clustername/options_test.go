package clustername

import (
	"testing"
	"time"
)

func TestOptionsSurviveTheName(t *testing.T) {
	options := Options{
		HTTP1: true, TargetPort: true, ClusterIP: true, LongPauses: true, ConnectTimeout: 90500 * time.Millisecond,
		TLS: SecretTLS{Secret: "ca.v2", VerifiedName: "a.test", ServerName: "b.test"},
	}
	name := Name{Namespace: "shop", Service: "web", Port: 80, Policies: "shop/p", Suffix: options.Suffix()}
	if got, _ := Parse(name.String()); got != name || got.Suffix.Options() != options {
		t.Errorf("%s is read as %+v with %+v", name, got, got.Suffix.Options())
	}
	if got := WithoutOptions(name.String()); got != "shop/web/80~shop/p" {
		t.Errorf("the name without options is %s", got)
	}
}
