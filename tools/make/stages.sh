#!/usr/bin/env bash
# Runs make targets as stages, and prints the time of each.
#
#   stages.sh 'prepare' -- 'a b' 'c' -- 'last'
#
# Each argument is a lane, whose targets run one after the other. Lanes run at the same time, and "--" waits
# for them. Each line of output starts with the name of its stage. After a failure, the lanes that have
# started finish, and nothing runs after the next "--". The output then ends with the cause of each
# failure, because a test's logs can fill the part of the output that a CI system shows.
set -uo pipefail

logs=$(mktemp -d -t aether-stages.XXXXXX)
results=$logs/results
trap 'failed || rm -rf "$logs"' EXIT

lane() {
	local stage began result
	for stage in $1; do
		began=$SECONDS result=passed
		"${MAKE:-make}" "$stage" 2>&1 | tee "$logs/$stage.log" | sed -u "s/^/[$stage] /" || result=FAILED
		printf '%-22s %s %s  %s\n' "$stage" "$(clock "$began")" "$(clock $((SECONDS - began)))" "$result" >>"$results"
	done
}

clock() { printf '%3d:%02d' $(($1 / 60)) $(($1 % 60)); }

failed() { grep -qs 'FAILED$' "$results"; }

# Prints the first messages of failed tests, or else the end of the log.
cause() {
	grep -aE -A2 --no-group-separator '^ *((===|---) FAIL|panic: )' "$1" || grep -av '^make\[' "$1" | tail -12
}

for argument in "$@" --; do
	if [ "$argument" != -- ]; then
		lane "$argument" &
	elif wait; failed; then
		break
	fi
done

printf '\n%-22s %6s %6s\n' stage start time
cat "$results"
printf '%-22s %6s %s\n' total '' "$(clock "$SECONDS")"
if failed; then
	for stage in $(awk '/FAILED$/ { print $1 }' "$results"); do
		cause "$logs/$stage.log" | cut -c1-400 | head -15
		echo "the whole output is in $logs/$stage.log"
	done
	exit 1
fi
