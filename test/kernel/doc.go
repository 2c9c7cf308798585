// Package kernel has the tests that run only in a guest with a distribution's kernel. See README.md.
package kernel
