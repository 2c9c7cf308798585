// Package file reads configuration from a directory of manifests, for standalone mode. It watches
// the files, validates them as an API server would, and emits batches of changes.
//
// An invalid or unreadable manifest leaves the last good version of its objects in effect, even
// across restarts.
package file
