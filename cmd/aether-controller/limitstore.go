package main

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/api/validation"

	"aether.io/aether/internal/envoy/traffic"
	"aether.io/aether/internal/routing"
)

func registerLimitStore(s *pflag.FlagSet, to *routing.LimitStore) {
	s.StringVar(&to.Address, "rate-limit-store", "", "host:port of the Valkey or Redis for shared rate limits; if empty, each proxy counts separately")
	s.BoolVar(&to.TLS, "rate-limit-store-tls", true, "connect to the rate limit store with TLS")
	s.StringVar(&to.Secret, "rate-limit-store-secret", "", "Secret with the credentials for the rate limit store, in the namespace of the proxies")
	s.DurationVar(&to.Timeout, "rate-limit-store-timeout", 250*time.Millisecond, "longest time that a request waits for the rate limit store")
	s.StringVar(&to.Installation, "rate-limit-store-installation", "", "name under which several installations share their counts; if empty, this one has its own")
}

func checkLimitStore(s routing.LimitStore) error {
	switch {
	case s.Address == "" && s.Secret+s.Installation != "":
		return errors.New("--rate-limit-store-secret and --rate-limit-store-installation need --rate-limit-store")
	case s.Address == "":
		return nil
	case !isHostPort(s.Address): // The value is not quoted, because a URL can have a password.
		return errors.New("--rate-limit-store must be host:port, without a scheme or credentials")
	case s.Timeout <= 0 || s.Timeout > traffic.MaxStoreTimeout:
		return fmt.Errorf("--rate-limit-store-timeout %s must be positive and at most %s", s.Timeout, traffic.MaxStoreTimeout)
	case s.Secret != "" && len(validation.NameIsDNSSubdomain(s.Secret, false)) > 0:
		return fmt.Errorf("--rate-limit-store-secret %q is not a valid object name", s.Secret)
	case s.Installation != "" && len(validation.NameIsDNSLabel(s.Installation, false)) > 0:
		return fmt.Errorf("--rate-limit-store-installation %q is not a DNS label", s.Installation)
	}
	return nil
}

func isHostPort(address string) bool {
	host, port, err := net.SplitHostPort(address)
	if err != nil || host == "" || strings.ContainsAny(host, "/@ ") {
		return false
	}
	number, err := strconv.ParseUint(port, 10, 16)
	return err == nil && number > 0
}
