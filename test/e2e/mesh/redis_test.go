//go:build cluster

package mesh_test

import (
	"context"
	"fmt"
	"strings"

	"aether.io/aether/test/cluster/image"
)

const redisPort, sentinelPort = "6379", "26379"

// Sentinel rewrites its configuration, so the file cannot come from a ConfigMap.
const startSentinel = `echo 'sentinel monitor main %s ` + redisPort + ` 2
sentinel down-after-milliseconds main 2000
sentinel failover-timeout main 5000' >sentinel.conf && exec redis-server sentinel.conf --sentinel`

// checkRedis runs a primary, two replicas and three Sentinels through a failover. No replica announces an
// address. The primary therefore lists the peer addresses of their connections, and Sentinel connects to those.
func checkRedis(r rig) {
	img := r.importDebian(image.Redis())
	server := func(name, node, flags string) database {
		return database{name, node, img, redisPort, strings.Fields("redis-server --protected-mode no --repl-diskless-sync-delay 0 " + flags)}
	}
	r.Apply(fmt.Sprintf(serverServices, redisPort))
	r.startDatabases(server("server", serverNode, ""), server("client", clientNode, ""))
	r.expectMeshOnly("server", redisPort)
	for _, host := range serverHosts() {
		r.expectOutput("client", redisCLI(host, redisPort, "set greeting hello"), "OK")
		r.expectOutput("client", redisCLI(host, redisPort, "get greeting"), "hello")
		r.expectOutput("client", strings.Fields("redis-benchmark -q -t set,lrange_100 -n 20000 -c 50 -P 16 -h "+host), "requests per second")
	}

	primary := r.podIP("server")
	follow := "--replicaof " + primary + " " + redisPort
	r.startDatabases(server("replica-1", clientNode, follow), server("replica-2", serverNode, follow))
	replicas := [2]string{r.podIP("replica-1"), r.podIP("replica-2")}
	r.awaitReplication(primary, "before", replicas[:]...)

	// Sentinel asks for the replicas when it starts, and then only every 10 seconds.
	script := []string{"sh", "-c", fmt.Sprintf(startSentinel, primary)}
	r.startDatabases(
		database{"sentinel-1", clientNode, img, sentinelPort, script},
		database{"sentinel-2", serverNode, img, sentinelPort, script},
		database{"sentinel-3", clientNode, img, sentinelPort, script},
	)
	sentinels := []string{r.podIP("sentinel-1"), r.podIP("sentinel-2"), r.podIP("sentinel-3")}
	for _, sentinel := range sentinels {
		r.awaitOutput("client", redisCLI(sentinel, sentinelPort, "info sentinel"), "status=ok,address="+primary+":"+redisPort+",slaves=2,sentinels=3")
	}

	r.Kubectl("delete", "pod", "server", waitFlag)
	promoted, other := r.awaitPromotion(sentinels, replicas)
	r.expectOutput("client", redisCLI(promoted, redisPort, "get before"), "replicated")
	r.awaitReplication(promoted, "after", other)
}

func redisCLI(host, port, command string) []string {
	return append([]string{"redis-cli", "-h", host, "-p", port}, strings.Fields(command)...)
}

// awaitReplication waits until the primary lists the replicas by their IPs, and a new key has reached them.
func (r rig) awaitReplication(primary, key string, replicas ...string) {
	r.Helper()
	want := []string{"role:master"}
	for _, ip := range replicas {
		want = append(want, "ip="+ip+",port="+redisPort+",state=online")
	}
	r.awaitOutput("client", redisCLI(primary, redisPort, "info replication"), want...)
	r.expectOutput("client", redisCLI(primary, redisPort, "set "+key+" replicated"), "OK")
	for _, ip := range replicas {
		r.awaitOutput("client", redisCLI(ip, redisPort, "get "+key), "replicated\n")
	}
}

// awaitPromotion waits until all Sentinels name the same replica as the primary.
func (r rig) awaitPromotion(sentinels []string, replicas [2]string) (promoted, other string) {
	r.Helper()
	r.Eventually(func(ctx context.Context) string {
		votes := map[string]int{}
		for _, sentinel := range sentinels {
			ip, _, _ := strings.Cut(r.output(ctx, "client", redisCLI(sentinel, sentinelPort, "sentinel get-master-addr-by-name main")), "\n")
			votes[ip]++
		}
		for i, ip := range replicas {
			if votes[ip] == len(sentinels) {
				promoted, other = ip, replicas[1-i]
				return ""
			}
		}
		return fmt.Sprintf("the Sentinels name the primaries %v, want all to name one of %v", votes, replicas)
	})
	return promoted, other
}
