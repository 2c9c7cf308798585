package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"aether.io/aether/test/bench/price"
	"aether.io/aether/test/framework/freeport"
	"aether.io/aether/test/framework/instance"
)

const warmUpRequests, countedRequests = 100, 200

// priceRow is one configuration whose instructions per request are counted.
type priceRow struct {
	name, host string
	config     price.Config
	full       *priceRow // the same configuration with nothing removed; nil if that is this row
	count      int
}

// prices prints Envoy's instructions per request for minimalEnvoy and for Aether. For each item in Aether's
// configuration, it also prints the instructions that a request saves if only that item is removed.
func prices(ctx context.Context, o options) error {
	if err := price.CheckTools(); err != nil {
		return err
	}
	backend, err := instance.StartBackend("ok", 0)
	if err != nil {
		return err
	}
	defer backend.Close()
	var rows []*priceRow
	for _, scopes := range []string{"Single", "PerHost"} {
		setup := gatewaySetup{aetherctl: o.aetherctl, envoy: o.envoy, backend: backend.Port, scopes: scopes}
		err := setup.run(ctx, func(g runningGateway) error {
			config, err := price.Capture(ctx, g.State, "default/s0/80")
			for _, c := range hostCases() {
				rows = append(rows, &priceRow{name: scopes + ", " + c.name, host: c.host, config: config})
			}
			return err
		})
		if err != nil {
			return err
		}
	}
	exact, wildcard := rows[len(rows)-3], rows[len(rows)-2]
	removals, err := removalRows(exact, wildcard)
	if err != nil {
		return err
	}
	buffering, err := bufferingRows(ctx, o, backend.Port)
	if err != nil {
		return err
	}
	rows = slices.Concat(rows, removals, buffering)
	process := &priceRow{name: "statistics matcher, overload manager", host: exact.host, config: exact.config.WithDefaultBootstrap(), full: exact}
	for _, group := range [][]*priceRow{rows, {process}} {
		if err := countRows(ctx, o.envoy, group, func(port int) (string, error) { return price.Bootstrap(configs(group), port) }); err != nil {
			return err
		}
	}
	minimal := &priceRow{name: "minimal Envoy", host: exact.host}
	if err := countRows(ctx, o.envoy, []*priceRow{minimal}, func(port int) (string, error) { return fmt.Sprintf(minimalEnvoy, port, backend.Port), nil }); err != nil {
		return err
	}
	printPrices(minimal, append(rows, process))
	return nil
}

// removalRows returns a row for each item on the path of an exact host, one for all of them together, and
// one for each filter on the path of a wildcard host.
func removalRows(exact, wildcard *priceRow) ([]*priceRow, error) {
	items, err := exact.config.Items(exact.host)
	var rows []*priceRow
	add := func(full *priceRow, name string, removed ...price.Item) {
		row := &priceRow{name: name, host: full.host, full: full}
		if err == nil {
			row.config, err = full.config.Without(removed...)
		}
		rows = append(rows, row)
	}
	for _, item := range items {
		add(exact, item.Name, item)
	}
	add(exact, "all of these", items...)
	for _, item := range wildcard.config.Filters() {
		add(wildcard, item.Name, item)
	}
	return rows, err
}

func configs(rows []*priceRow) []price.Config {
	list := make([]price.Config, len(rows))
	for i, r := range rows {
		list[i] = r.config
	}
	return list
}

// countRows fills in the counts. bootstrap returns a configuration that serves the rows on consecutive ports.
func countRows(ctx context.Context, envoy string, rows []*priceRow, bootstrap func(firstPort int) (string, error)) error {
	port, err := freeport.Range(len(rows))
	if err != nil {
		return err
	}
	text, err := bootstrap(port)
	if err != nil {
		return err
	}
	counter, err := price.Start(ctx, envoy, text, port+len(rows)-1)
	if err != nil {
		return err
	}
	defer counter.Stop()
	for i, r := range rows {
		client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{}}
		send := func(n int) error { return sendRequests(ctx, []*http.Client{client}, port+i, r.host, n) }
		if err = send(warmUpRequests); err == nil {
			r.count, err = counter.Count(ctx, func() error { return send(countedRequests) })
		}
		client.CloseIdleConnections()
		if err != nil {
			return fmt.Errorf("%s: %w", r.name, err)
		}
		r.count /= countedRequests
	}
	return nil
}

func printPrices(minimal *priceRow, rows []*priceRow) {
	fmt.Printf("prices: instructions per request in Envoy's worker, without the kernel, mean of %d requests on one connection\n", countedRequests)
	fmt.Printf("  %-40s %7d\n", minimal.name, minimal.count)
	for _, r := range rows {
		if r.full == nil {
			fmt.Printf("  %-40s %7d  %+.1f%%\n", r.name, r.count, 100*(float64(r.count)/float64(minimal.count)-1))
		}
		for _, removal := range rows {
			if removal.full == r {
				fmt.Printf("    %-38s %7d\n", removal.name, r.count-removal.count)
			}
		}
	}
}
