#!/bin/sh
# Runs a command in a new network namespace that has only a loopback interface. A test cluster that starts
# there does not conflict with one on the host. The command cannot download anything.
exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
