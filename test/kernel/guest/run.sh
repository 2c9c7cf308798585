# Runs the command in the guest. Its output goes to the second serial port, and its exit status to the third.
set -e
[ $$ = 1 ]
mapfile -d '' arguments </run/arguments

# A pipe would stay open for as long as any process that the command leaves behind.
: >/run/output
env --default-signal --ignore-environment "${arguments[@]}" </dev/null >>/run/output 2>&1 &
tail --bytes=+1 --follow --sleep-interval=0.1 --pid=$! /run/output >/dev/ttyS1
status=0
wait $! || status=$?
echo $status >/dev/ttyS2
exec /run/busybox poweroff -f
