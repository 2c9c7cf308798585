package bulk

import (
	"fmt"
	"io"
	"net/http"
	"path"
	"strconv"

	"aether.io/aether/test/framework/testbed"
)

// Path returns the URL path of the Content of a size, with or without a Content-Length.
func Path(size int64, withLength bool) string {
	if withLength {
		return fmt.Sprint("/length/", size)
	}
	return fmt.Sprint("/stream/", size)
}

// ServeHTTP implements http.Handler. The client reports a failed transfer.
func (s Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	last := path.Base(r.URL.Path)
	if r.Method == http.MethodPost {
		_, _ = io.Copy(s.Sink(last), r.Body)
		return
	}
	size, err := strconv.ParseInt(last, 10, 64)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	if r.URL.Path == Path(size, true) {
		w.Header().Set("Content-Length", last)
	}
	_, _ = io.Copy(w, Content(size))
}

func (c Client) request(req *http.Request, to io.Writer) error {
	transport := c.Target.Transport(c.Protocol == testbed.H2C)
	defer transport.CloseIdleConnections()
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s %s: %s", req.Method, req.URL, resp.Status)
	}
	_, err = io.Copy(to, resp.Body)
	return err
}
