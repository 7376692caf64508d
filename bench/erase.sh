#!/usr/bin/env bash
# What erasing does to appends: times until an append is on the disk and answered, at a fixed rate over one connection,
# while 10,000 streams are erased that have events in all segments, and while nothing else happens. Ends with 1 if the
# files still have erased payloads.
#
#   bench/erase.sh
#
# The slowest appends are those that have met a stall of the disk, which comes now and then by itself. So the two kinds
# of rounds take turns, and their medians are compared. A round that erases begins with the orders, which another
# connection gives one after the other, and has to end before the files are done.
#
# Also: ORDER (EERASE or ETRIM), SEGMENTS (of 40,000 events; a real one holds many of these),
# ERASURES (in a round), RATE (appends a second), SECONDS_EACH (of a round), ROUNDS (of each kind),
# BENCH_DIR (the disk; 1 GB), SIERRADB (the launcher), SIERRA_PORT. Needs redis-cli, redis-benchmark and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
segments=${SEGMENTS:-20}
erasures=${ERASURES:-10000}
rate=${RATE:-1000}
seconds_each=${SECONDS_EACH:-20}
rounds=${ROUNDS:-5}
order=${ORDER:-EERASE}
[ "$order" = ETRIM ] && range=ALL || range="- +"
marker="lives in street $RANDOM$RANDOM"

append() { # seconds
  load latency --port "$sierra_port" --rate "$rate" --seconds "$1" --subscribers 0 \
    --streams 5000 --payload-bytes 100 --stream "quiet-$RANDOM" | sed 's/.*reply //'
}

waiting() {
  redis-cli -p "$sierra_port" EERASED | sed -n '/^waiting$/{n;p;}'
}

# Begins after the first fifth of a round, which is not counted. Prints the seconds until the files are done.
erase() { # round
  local start
  sleep $((seconds_each / 5 + 1))
  start=$(date +%s)
  {
    echo "$order person-$1 $range"
    seq -f "$order s-%012.0f $range" $((($1 - 1) * erasures + 1)) $(($1 * erasures - 1))
  } | redis-cli -p "$sierra_port" >/dev/null
  until [ "$(waiting)" = 0 ]; do sleep 1; done
  echo $(($(date +%s) - start))
}

median_of() { # kind of rounds, column
  awk -v column="$2" '{ print $column }' "$work/$1" | median
}

require redis-cli redis-benchmark awk
make_work_directory
build_load
"$sierradb" --version >"$work/version.log"
refuse_used_port "$sierra_port"
export SIERRA_BUCKET_COUNT=1 SIERRA_ERASE_DELAY_MS=1000
serve "$work/store"
for _ in $(seq "$segments"); do # 40,000 events each time, a twentieth of a full segment
  for round in $(seq "$rounds"); do
    redis-cli -p "$sierra_port" EAPPEND "person-$round" Moved "$marker" >/dev/null
  done
  redis-benchmark -p "$sierra_port" -c 50 -P 64 -n $((40000 - rounds)) -r $((rounds * erasures)) \
    EAPPEND s-__rand_int__ E PAYLOAD "$(printf '%0128d' 0)" >/dev/null 2>&1
done
await_merges "$server"

describe_machine
echo
echo "| durable appends, $rate/s, while | p50 µs | p99 µs | p99.9 µs | |"
echo "|---|---:|---:|---:|---|"
for round in $(seq "$rounds"); do
  append "$seconds_each" | tee -a "$work/idle" | xargs printf '| nothing else | %s | %s | %s | |\n'
  erase "$round" >>"$work/seconds" &
  eraser=$!
  append "$seconds_each" >>"$work/erasing"
  wait "$eraser"
  tail -qn 1 "$work/erasing" "$work/seconds" | xargs printf '| erasing | %s | %s | %s | done after %s s |\n'
  sync "$work" # with the mount option discard the disk is busy with the deleted files for a while
done
echo
echo "| medians of $rounds rounds, while | p50 µs | p99 µs | p99.9 µs |"
echo "|---|---:|---:|---:|"
for kind in idle erasing; do
  echo "| $kind | $(median_of $kind 1) | $(median_of $kind 2) | $(median_of $kind 3) |"
done
echo
awk -v idle="$(median_of idle 3)" -v erasing="$(median_of erasing 3)" -v seconds="$(median_of seconds 1)" \
  -v what="$erasures erasures among $((segments * 40000)) events" \
  'BEGIN { printf "%s take %s s, and appends %.2f times their idle p99.9.\n", what, seconds, erasing / idle }'
if grep -rqaF "$marker" "$work/store"; then
  echo "the files still have it" >&2
  exit 1
fi
