#!/usr/bin/env bash
# What an archive costs. The rows that are named, or all:
#
#   local  pages of old events, from a store that has them and from its copy with an archive on the same disk, in turns
#   slow   appends and reads of other streams, while 16 clients read an archive that takes 100 ms for each read, and while
#          nobody does
#
#   bench/archive.sh
#
# Figures are medians of ROUNDS rounds. Also: SECONDS_EACH (of a slow round), BENCH_DIR (the disk; 1 GB), SIERRADB (the
# launcher), SIERRA_PORT. Needs redis-benchmark 7 and a JDK; the row slow needs root and Debian's python3-fusepy.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
rounds=${ROUNDS:-5}
seconds_each=${SECONDS_EACH:-10}
rows=${*:-local slow}
streams=20000
old_page=(-r "$streams" ESCAN old-__rand_int__ - + COUNT 10)

fill() {
  serve "$work/plain"
  measure "$sierra_port" -c 50 -P 64 -n $((20 * streams)) -r "$streams" \
    EAPPEND old-__rand_int__ E PAYLOAD "$(printf '%0512d' 0)" >/dev/null
  await_merges "$server"
  stop # which seals the segment
  cp -a "$work/plain" "$work/archived"
  mkdir "$work/archive" && touch "$work/archive/sierradb-archive"
  SIERRA_ARCHIVE_DIRECTORY=$work/archive SIERRA_ARCHIVE_AFTER_DAYS=0 SIERRA_ARCHIVE_GRACE_SECONDS=0 serve "$work/archived"
  while [ -n "$(find "$work/archived" -name data.evts -type f -size +1M)" ]; do sleep 1; done
  stop
}

local_rows() {
  local round port
  serve "$work/plain"
  sierra_port=$((sierra_port + 1)) serve "$work/archived"
  for round in $(seq -2 "$rounds"); do # the first ones do not count
    for port in "$sierra_port" $((sierra_port + 1)); do
      [ "$round" -gt 1 ] || : >"$work/pages-$port"
      measure "$port" -c 50 -n 50000 "${old_page[@]}" | cut -d ' ' -f 1 >>"$work/pages-$port"
    done
  done
  kill "${pids[@]: -2}" && wait "${pids[@]: -2}" || true
  echo
  echo "| pages of 10 events/s, 50 clients | in the store | in the archive | archive / store |"
  echo "|---|---:|---:|---:|"
  printf '| | %.0f | %.0f | %.2f |\n' "$(median <"$work/pages-$sierra_port")" "$(median <"$work/pages-$((sierra_port + 1))")" \
    "$(paste "$work"/pages-* | awk '{ print $2 / $1 }' | median)"
}

# Adds p99 of appends and p99 of reads, in µs, to the figures of a kind of rounds.
other_streams() { # kind
  local appends reads
  appends=$(load latency --port "$sierra_port" --rate 1000 --seconds "$seconds_each" --subscribers 0 \
    --streams 100 --payload-bytes 100 --stream "quiet-$RANDOM" | sed 's/.*reply //' | cut -d ' ' -f 2)
  reads=$(measure "$sierra_port" -c 1 -n 10000 ESCAN new - + COUNT 10 | awk '{ print $3 * 1000 }')
  echo "$appends $reads" >>"$work/$1"
}

slow_rows() {
  local kind readers
  mv "$work/archive" "$work/files" && mkdir "$work/archive"
  "$root/bench/slow-mount.py" "$work/files" "$work/archive" &
  trap 'umount -l "$work/archive"; clean_up' EXIT
  until [ -e "$work/archive/sierradb-archive" ]; do kill -0 $! && sleep 0.1 || exit 1; done
  serve "$work/archived"
  redis-cli -p "$sierra_port" -r 10 EAPPEND new E >/dev/null
  other_streams warm-up
  for _ in $(seq "$rounds"); do
    other_streams idle
    redis-benchmark -p "$sierra_port" -c 16 -l "${old_page[@]}" >/dev/null 2>&1 &
    readers=$!
    other_streams read
    kill "$readers"
    sleep 2 # for the pages that are under way
  done
  stop
  echo
  echo "| p99 of other streams, µs, while the slow archive is | appends | pages of 10 events |"
  echo "|---|---:|---:|"
  for kind in idle read; do
    echo "| $kind | $(cut -d ' ' -f 1 "$work/$kind" | median) | $(cut -d ' ' -f 2 "$work/$kind" | median) |"
  done
}

for name in $rows; do
  case $name in
    local | slow) ;;
    *) echo "there is no row $name: expected local or slow" >&2 && exit 2 ;;
  esac
done
require redis-cli redis-benchmark awk
make_work_directory
build_load
"$sierradb" --version >"$work/version.log"
refuse_used_port "$sierra_port"
fill
describe_machine
for name in $rows; do
  "${name}_rows"
done
