package mesh

import "strings"

// IsIPv6 reports whether a valid IP address in a record is an IPv6 address.
func IsIPv6(ip string) bool { return strings.Contains(ip, ":") }
