package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"aether.io/aether/internal/model/slice"
	"aether.io/aether/internal/process/atomicfile"
)

const (
	recordFile = "result.json"
	logFile    = "output.log"
	// budgetMinutes is how long a shard may take on two cores with warm caches. A slower one is marked, but still passes.
	budgetMinutes = 45
)

type outcome string

const (
	missing outcome = "missing"
	failed  outcome = "failed"
	passed  outcome = "passed"
)

// record is the stored part of a result.
type record struct {
	Outcome outcome   `json:"outcome"`
	Ended   time.Time `json:"ended"`
	Seconds int       `json:"seconds"`
}

// result is the state of a shard for one version of the code.
type result struct {
	record
	shard, digest string
	dir           string // holds the record, the output, and the result of each test
	fresh         bool   // this process has run the shard
}

// load returns the results for the present code.
func (s suite) load(ctx context.Context) ([]*result, error) {
	files, err := readTree(ctx)
	if err != nil {
		return nil, err
	}
	var results []*result
	for _, shard := range s.shards {
		r := &result{record: record{Outcome: missing}, shard: shard, digest: files.digest(shard)}
		r.dir = filepath.Join(s.records, r.digest, shard)
		data, err := os.ReadFile(filepath.Join(r.dir, recordFile))
		if err == nil {
			err = json.Unmarshal(data, &r.record)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, fmt.Errorf("read the result in %s: %w; remove that directory", r.dir, err)
		}
		results = append(results, r)
	}
	return results, nil
}

func (r *result) save() error {
	data, err := json.Marshal(r.record)
	if err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(r.dir, recordFile), data, 0o644)
}

func withOutcome(results []*result, o outcome) []*result {
	return slice.Filter(results, func(r *result) bool { return r.Outcome == o })
}

func (s suite) status(ctx context.Context) error {
	results, err := s.load(ctx)
	if err != nil {
		return err
	}
	return s.report(results)
}

// report prints the results, and returns an error unless all have passed.
func (s suite) report(results []*result) error {
	table := tabwriter.NewWriter(s.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nSHARD\tRESULT\tTIME\tNOTE")
	for _, r := range results {
		took := "-"
		if r.Outcome != missing {
			took = fmt.Sprintf("%d:%02d", r.Seconds/60, r.Seconds%60)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", r.shard, r.Outcome, took, r.note())
	}
	if err := table.Flush(); err != nil {
		return err
	}
	if open := len(results) - len(withOutcome(results, passed)); open > 0 {
		return fmt.Errorf("%d of %d shards have not passed", open, len(results))
	}
	return nil
}

func (r *result) note() string {
	var notes []string
	if r.Outcome == passed && !r.fresh {
		notes = append(notes, "reused from "+r.Ended.Format(time.DateTime))
	}
	if r.Outcome == failed {
		notes = append(notes, filepath.Join(r.dir, logFile))
	}
	if r.Seconds > 60*budgetMinutes {
		notes = append(notes, fmt.Sprintf("over %d minutes: split it", budgetMinutes))
	}
	return strings.Join(notes, "; ")
}
