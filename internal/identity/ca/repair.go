package ca

import (
	"errors"
	"strings"
)

// Repair holds the shell commands with which an operator repairs a Store. The zero value gives no advice, as for a CA
// that is managed externally.
type Repair struct {
	Discard  string // empties the Store
	Restart  string // restarts all controllers
	Restrict string // makes the keys private; only for a Store that returns ErrExposed
}

// Advice returns the fix for a fault, or "" if no command fixes it. The text ends with the command. hasLastGood says
// whether a controller can still serve with a CA that it loaded earlier.
func (r Repair) Advice(fault error, hasLastGood bool) string {
	damaged := errors.Is(fault, ErrMalformed) || errors.Is(fault, ErrKeyMismatch) || errors.Is(fault, ErrNotCA) || errors.Is(fault, ErrUnverified)
	early := errors.Is(fault, ErrNotYetValid) && !hasLastGood
	switch {
	case r.Discard == "":
		return ""
	case errors.Is(fault, ErrExposed):
		return "to make the key private, run: " + r.Restrict
	case damaged && hasLastGood:
		return "restore it from a backup, or, to have the controller store the CA in use again, run: " + r.Discard
	case damaged:
		return "restore it from a backup, or, to create a new CA, run: " + r.Discard
	case early && errors.Is(fault, ErrAbsent):
		return "correct the clock, or, to create a new CA, run: " + r.Restart
	case early:
		return "correct the clock, or, to create a new CA, run: " + r.Discard + " && " + r.Restart
	}
	return ""
}

// Repair returns the commands for the directory. They keep its files in a new directory next to it. pidFile holds the
// ID of the controller process, which its supervisor restarts.
func (s FileStore) Repair(pidFile string) Repair {
	return Repair{
		Discard:  "mv " + shellQuote(s.Dir) + ` "$(mktemp -d ` + shellQuote(s.Dir+".unusable.XXXXXX") + `)"`,
		Restart:  `kill "$(cat ` + shellQuote(pidFile) + `)"`,
		Restrict: "chmod -R go= " + shellQuote(s.Dir),
	}
}

func shellQuote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
