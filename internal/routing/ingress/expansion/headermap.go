package expansion

import (
	"errors"
	"fmt"
	"regexp"

	corev1 "k8s.io/api/core/v1"
)

// The limits of a ConfigMap with headers. The controller holds the entries of every ConfigMap within them.
const (
	maxHeaderEntries = 64
	maxHeaderBytes   = 8 << 10
)

// These keys stand for the entries of a ConfigMap. No real ConfigMap can have them.
const (
	OmittedEntries = "(omitted)" // the source has dropped them, because they are not headers
	UnknownEntries = "(unknown)" // the ConfigMap is not in the input of a tool
)

// ErrUnknownEntries is the error for a ConfigMap with [UnknownEntries].
var ErrUnknownEntries = errors.New("is not in the input")

var (
	errNotHeaders = fmt.Errorf("must have at most %d entries and %d KiB, with header names as keys, and one line of ASCII text in each",
		maxHeaderEntries, maxHeaderBytes>>10)
	headerName  = regexp.MustCompile(`^[-\w]{1,253}$`)
	headerValue = regexp.MustCompile(`^[[:print:]]+$`)
)

// IsHeaderName reports whether a key of a ConfigMap can name a header.
func IsHeaderName(name string) bool { return headerName.MatchString(name) }

// HeadersOf returns the entries of a ConfigMap if all of them are headers. An error continues a sentence about it.
func HeadersOf(o *corev1.ConfigMap) (map[string]string, error) {
	if _, unknown := o.Data[UnknownEntries]; unknown {
		return nil, ErrUnknownEntries
	}
	size := 0
	for name, value := range o.Data {
		size += len(name) + len(value)
		if len(o.Data) > maxHeaderEntries || size > maxHeaderBytes || !IsHeaderName(name) || !headerValue.MatchString(value) {
			return nil, errNotHeaders
		}
	}
	return o.Data, nil
}
