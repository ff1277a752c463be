#!/bin/sh
# Stops the worker's HAProxy, which outlives the worker. Run it after the worker has stopped.
set -eu

socket=$(sed -n "s/^SKEP_WORKER_SOCKET=[\"']\{0,1\}\([^\"']*\).*/\1/p" /etc/skep/worker.env 2> /dev/null | tail -n 1)
socket=${socket:-/run/skep/worker.sock}
directory=${socket%.sock}-proxy
[ -f "$directory/haproxy.pid" ] || exit 0

for file in "$directory"/*.pid; do
  pid=$(cat "$file")
  if grep -qsxzF "${file%.pid}.cfg" "/proc/$pid/cmdline"; then kill "$pid"; fi
done
rm -rf "$directory"
