package auth

// IsPreflight reports whether AllowPreflights exempts a request from a check. header returns the first value of a
// header, whose name is in lower case. An empty header counts as absent.
func IsPreflight(method string, header func(name string) string) bool {
	return method == "OPTIONS" && header("origin") != "" && header("access-control-request-method") != "" && header("upgrade") == ""
}
