# Gives the script that sources this file the directory $work and a server, and removes both at its exit.
# shellcheck shell=bash

work=$(mktemp -d)
trap 'jobs -p | xargs kill 2>/dev/null || true; wait; rm -rf "$work"' EXIT

# Sets address. The server ends before the optimizing compiler would pay off.
start_server() { # launcher
  : >"$work/server.log"
  SIERRA_JAVA_OPTS="-XX:TieredStopAtLevel=1 ${SIERRA_JAVA_OPTS:-}" \
    "$1" --dir "$work/store" --client-address 127.0.0.1:0 >"$work/server.log" 2>&1 &
  for _ in $(seq 600); do
    address=$(sed -n 's/.*ready to receive connections on \([0-9.]*:[0-9]*\):.*/\1/p' "$work/server.log")
    [ -z "$address" ] || return 0
    sleep 0.1
  done
  echo "FAILED: the server has not started: $(cat "$work/server.log")" >&2
  return 1
}
