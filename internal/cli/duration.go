package cli

import (
	"fmt"
	"time"
)

// duration is a duration flag whose parse error shows the expected syntax.
type duration time.Duration

func (d *duration) String() string { return time.Duration(*d).String() }

func (d *duration) Type() string { return "duration" }

// Set parses s with [time.ParseDuration].
func (d *duration) Set(s string) error {
	v, err := time.ParseDuration(s)
	if err != nil {
		return fmt.Errorf("invalid duration %q: use a number and a unit, as in 500ms, 5s, 1m", s)
	}
	*d = duration(v)
	return nil
}
