#!/usr/bin/env bash
# Whether a store stands still in size under a rule: telemetry is appended at a steady rate, with
# `ERETAIN telemetry-* EVENTS 1000` and an erase.delay_ms of one minute. Ends with 1 if a node has grown by 1 % of what
# was written, or more.
#
#   bench/retention.sh
#   NODES=3 bench/retention.sh
#
# The size rises and falls with each delay. So the mean of minutes 10 to 20 is compared with that of the last ten.
#
# Also: MINUTES (30 at least), RATE (appends a second), STREAMS, BENCH_DIR (the disk), SIERRADB (the launcher),
# SIERRA_PORT. Needs redis-cli, redis-benchmark and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
nodes=${NODES:-1}
minutes=${MINUTES:-60}
rate=${RATE:-1000}
streams=${STREAMS:-100}
payload_bytes=100
frame_bytes=272 # header, event, "telemetry-" with twelve digits, name and payload

# Prints the second, the appends so far, and the bytes of each node.
sample() {
  local node
  printf '%s %s' $((SECONDS - start)) "$appends"
  for node in $(seq 0 $((nodes - 1))); do
    printf ' %s' "$({ du -sb "$work/node$node" 2>/dev/null || true; } | cut -f 1)" # files go while it looks
  done
  echo
}

require redis-cli redis-benchmark awk
make_work_directory
"$sierradb" --version >"$work/version.log"
export SIERRA_ERASE_DELAY_MS=60000
if [ "$nodes" = 1 ]; then
  refuse_used_port "$sierra_port"
  serve "$work/node0"
else
  for node in 0 1 2; do start_node "$node"; done
fi
await_append "$sierra_port"
for _ in $(seq 60); do
  reply=$(redis-cli -p "$sierra_port" ERETAIN 'telemetry-*' EVENTS 1000)
  [ "$reply" != OK ] || break
  sleep 1 # the first rule needs every node
done
[ "$reply" = OK ] || { echo "ERETAIN: $reply" >&2 && exit 1; }

start=$SECONDS
appends=0
while [ $((SECONDS - start)) -lt $((minutes * 60)) ]; do
  sleep 2 &
  measure "$sierra_port" -c 4 -P 50 -n $((2 * rate)) -r "$streams" \
    EAPPEND telemetry-__rand_int__ Ms PAYLOAD "$(printf "%0${payload_bytes}d" 0)" >/dev/null || continue
  appends=$((appends + 2 * rate))
  sample >>"$work/sizes"
  wait $!
done

describe_machine
echo "$appends appends in $minutes minutes; $(redis-cli -p "$sierra_port" XLEN telemetry-000000000000) events in the first stream"
echo
echo "| node | MB in minutes 10 to 20 | in the last ten | MB written in between | growth |"
echo "|---|---:|---:|---:|---:|"
awk -v last=$(((minutes - 10) * 60)) -v frame="$frame_bytes" '
  $1 >= 600 && $1 < 1200 { early++; for (i = 2; i <= NF; i++) before[i] += $i }
  $1 >= last { late++; for (i = 2; i <= NF; i++) after[i] += $i }
  END {
    written = (after[2] / late - before[2] / early) * frame
    for (i = 3; i <= NF; i++) {
      growth = (after[i] / late - before[i] / early) / written * 100
      printf "| %d | %.1f | %.1f | %.0f | %.2f %% |\n", i - 3, before[i] / early / 1e6, after[i] / late / 1e6, written / 1e6, growth
      if (growth >= 1) grows = 1
    }
    exit grows
  }' "$work/sizes"
