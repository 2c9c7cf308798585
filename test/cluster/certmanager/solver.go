package main

import (
	"flag"

	"github.com/cert-manager/cert-manager/pkg/issuer/acme/http/solver"
	"github.com/cert-manager/cert-manager/pkg/logs"
)

// solve runs cert-manager's HTTP-01 server, with the flags that the challenge controller gives a solver pod.
func solve() error {
	var server solver.HTTP01Solver
	flag.IntVar(&server.ListenPort, "listen-port", 8089, "the `port` to listen on")
	flag.StringVar(&server.Domain, "domain", "", "the `name` to validate")
	flag.StringVar(&server.Token, "token", "", "the challenge's `token`")
	flag.StringVar(&server.Key, "key", "", "the `key` authorization to answer with")
	flag.Parse()
	return server.Listen(logs.Log)
}
