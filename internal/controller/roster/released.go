package roster

import "errors"

var errUnsupported = errors.New("the replica runs an older version, which does not report its proxies")
