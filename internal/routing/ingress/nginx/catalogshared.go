package nginx

// Explanations that both an annotation and a key of another name have.
const (
	checkCookies = "the cookies of the check also accompany the error responses of the backend"
	noCheckCache = "results are not cached, so the service gets a check for every request"
)

// sharedSettings returns the settings that are both an annotation and a key, and that only the catalog knows.
func sharedSettings() []settingGroup {
	return []settingGroup{
		group(Differs, `proxy-buffering=off`, "responses are streamed, so a slow client occupies the backend"),
		group(Differs, `proxy-http-version=1.1`, "backends get HTTP/1.1"),
		group(Differs, `proxy-next-upstream-timeout=0`, "only the number of attempts and the read timeout limit retries"),
		group(Differs, `limit-rate=0 limit-rate-after=0`, "responses are not slowed down"),
		group(Differs, `stream-snippet`, "the snippet is not served; use a TCPRoute or UDPRoute"),
		group(Differs, `use-port-in-redirects=false`, "the redirect to HTTPS has no port"),

		group(Unnoticed, `client-body-buffer-size`, "decides only whether nginx holds a request body in memory or in a file"),
		group(Unnoticed, `proxy-buffers-number proxy-busy-buffers-size proxy-max-temp-file-size`,
			"sizes the buffers of proxy-buffering, which has its own finding"),
	}
}
