// Package repo holds the tests of the whole repository: its imports, conventions and documents.
package repo
