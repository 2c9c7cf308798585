package wire

// IdempotentMethods returns the methods of RFC 9110, 9.2.2.
func IdempotentMethods() []string {
	return []string{"GET", "HEAD", "PUT", "DELETE", "OPTIONS", "TRACE"}
}
