#!/usr/bin/env bash
# Whether a store stands still in size under a rule: telemetry is appended at a steady rate, with
# `ERETAIN telemetry-* EVENTS 1000` and an erase.delay_ms of one minute. Ends with 1 if a node has grown by 1 % of what
# was written, or more.
#
#   bench/retention.sh
#   NODES=3 bench/retention.sh
#
# A running server has room allocated ahead, and holds the events of up to two delays. So sizes are taken after ten
# minutes and at the end, each with all streams at 1000 events, the orders carried out and the servers stopped.
#
# Also: MINUTES (of appends, more than 10), RATE (appends a second), STREAMS, BENCH_DIR (the disk), SIERRADB (the launcher),
# SIERRA_PORT. Needs redis-cli, redis-benchmark and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
nodes=${NODES:-1}
minutes=${MINUTES:-60}
rate=${RATE:-1000}
streams=${STREAMS:-20}
payload_bytes=100
frame_bytes=272 # header, event, "telemetry-" with twelve digits, name and payload

start_all() {
  pids=()
  if [ "$nodes" = 1 ]; then
    refuse_used_port "$sierra_port"
    serve "$work/node0"
  else
    for node in 0 1 2; do start_node "$node"; done
  fi
  await_append "$sierra_port"
}

# Repeats a command until its reply has a text: the first order needs every node.
insist() { # text, command
  local wanted=$1 reply
  shift
  for _ in $(seq 120); do
    reply=$(redis-cli -p "$sierra_port" "$@")
    [[ $reply != *"$wanted"* ]] || return 0
    sleep 1
  done
  echo "$*: $reply" >&2 && exit 1
}

append_for() { # minutes
  local end=$((SECONDS + $1 * 60))
  while [ "$SECONDS" -lt "$end" ]; do
    sleep 2 &
    measure "$sierra_port" -c 4 -P 50 -n $((2 * rate)) -r "$streams" \
      EAPPEND telemetry-__rand_int__ Ms PAYLOAD "$(printf "%0${payload_bytes}d" 0)" >/dev/null || true
    wait $!
  done
}

# Adds a line to the sizes: the events that were ever stored, and the bytes of each node.
stop_and_measure() {
  local events=0 stream
  for stream in $(seq -f 'telemetry-%012.0f' 0 $((streams - 1))); do
    insist stream_id ETRIM "$stream" KEEP 1000
    events=$((events + $(redis-cli -p "$sierra_port" ESVER "$stream") + 1))
  done
  until [ "$(redis-cli -p "$sierra_port" EERASED | sed -n '/^waiting$/{n;p;}' | grep -cx 0)" = "$nodes" ]; do sleep 2; done
  await_merges "${pids[@]}"
  kill "${pids[@]}"
  wait "${pids[@]}" || true
  echo "$events" $(du -sb "$work"/node? | cut -f 1) >>"$work/sizes"
}

require redis-cli redis-benchmark awk
make_work_directory
"$sierradb" --version >"$work/version.log"
export SIERRA_ERASE_DELAY_MS=60000
start_all
insist OK ERETAIN 'telemetry-*' EVENTS 1000
append_for 10
stop_and_measure
start_all
append_for $((minutes - 10))
stop_and_measure

describe_machine
echo
echo "| node | MB after 10 minutes | after $minutes | MB written in between | growth |"
echo "|---|---:|---:|---:|---:|"
awk -v frame="$frame_bytes" '
  NR == 1 { split($0, before) }
  NR == 2 {
    written = ($1 - before[1]) * frame
    for (i = 2; i <= NF; i++) {
      growth = ($i - before[i]) / written * 100
      printf "| %d | %.1f | %.1f | %.0f | %.2f %% |\n", i - 2, before[i] / 1e6, $i / 1e6, written / 1e6, growth
      if (growth >= 1) grows = 1
    }
    exit grows
  }' "$work/sizes" || {
  echo && echo "The largest files, in KB:"
  (cd "$work" && find node? -type f -exec du -k {} + | sort -rn | sed -n 1,15p)
  exit 1
}
