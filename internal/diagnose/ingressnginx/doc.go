// Package ingressnginx describes the installations of ingress-nginx among a set of objects, for the packages analyze
// and migrate. The dialect in package nginx gives the settings their meaning. The package performs no I/O.
package ingressnginx
