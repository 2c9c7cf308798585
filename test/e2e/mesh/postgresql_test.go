//go:build cluster

package mesh_test

import (
	"fmt"
	"strings"

	"aether.io/aether/test/cluster/image"
)

const postgreSQLPort = "5432"

const writeClientRules = `echo 'local all all trust
host all all %s/32 trust
host all all %s/32 reject' >"$PGDATA/pg_hba.conf"`

// checkPostgreSQL admits one pod and rejects another by their IPs. Both run on one node, and so share an Envoy.
func checkPostgreSQL(r rig) {
	img := r.importDebian(image.PostgreSQL())
	pod := func(name, node string) database {
		return database{name: name, node: node, image: img, port: postgreSQLPort}
	}
	r.Apply(fmt.Sprintf(serverServices, postgreSQLPort))
	r.startDatabases(pod("server", serverNode), pod("admitted", clientNode), pod("rejected", clientNode))
	r.expectMeshOnly("server", postgreSQLPort)
	admitted, rejected := r.podIP("admitted"), r.podIP("rejected")
	r.Kubectl("exec", "server", "--", "sh", "-c", fmt.Sprintf(writeClientRules, admitted, rejected))
	r.expectOutput("server", psql("/tmp", "select pg_reload_conf()"), "t")

	for _, host := range serverHosts() {
		pgbench := func(flags string) []string { return strings.Fields("pgbench -U postgres -h " + host + " " + flags) }
		r.awaitOutput("rejected", psql(host, "select 1"), fmt.Sprintf("pg_hba.conf rejects connection for host %q", rejected))
		r.expectOutput("admitted", psql(host, "select inet_client_addr()::text"), admitted+"/32")
		r.Kubectl(append([]string{"exec", "admitted", "--"}, pgbench("--initialize")...)...)
		r.expectOutput("admitted", psql(host, "select count(*) from pgbench_accounts"), "100000")
		r.expectOutput("admitted", pgbench("--client=8 --transactions=100"), "processed: 800/800")
		r.expectOutput("admitted", pgbench("--connect --transactions=50"), "processed: 50/50")
	}
}

func psql(host, query string) []string {
	return []string{"psql", "-h", host, "-U", "postgres", "-At", "-c", query}
}
