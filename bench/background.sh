#!/usr/bin/env bash
# What work in the background does to appends: times until an append is on the disk and answered, at a fixed rate over
# one connection, while segments are sealed, while indexes of large segments are merged, while a scrub reads,
# and while nothing of this happens.
#
#   bench/background.sh
#   ROUNDS=1 EVENTS=2000000 bench/background.sh
#
# The slowest appends are those that have met a stall of the disk, which comes now and then by itself. So the rows are
# measured in turns, and the medians of all rounds are compared. They are compared with the median of "nothing else"
# and "nothing else, once more" together; what the two differ by is chance.
#
# A file system in memory has no stalls, and shows what the server itself costs:
#
#   mount -t tmpfs -o size=14g tmpfs /mnt/ram && truncate -s 13G /mnt/ram/image
#   mkfs.ext4 -q -E nodiscard /mnt/ram/image && mount -o loop,discard /mnt/ram/image /mnt/disk
#   BENCH_DIR=/mnt/disk bench/background.sh
#
# Also: RATE (appends a second), SECONDS_EACH (of a row), EVENTS (of the store that is merged and scrubbed), BENCH_DIR
# (the disk; 8 GB), SIERRADB (the launcher), SIERRA_PORT. Needs redis-cli and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
rate=${RATE:-1000}
seconds_each=${SECONDS_EACH:-20}
events=${EVENTS:-8000000}
rounds=${ROUNDS:-5}

segments() {
  info bucket_0 | sed 's/.*segments=\([0-9]*\).*/\1/'
}

# The first run warms the server up.
append() { # seconds, name
  load latency --port "$sierra_port" --rate "$rate" --seconds "$1" --subscribers 0 \
    --streams 5000 --payload-bytes 1000 --stream "$2-$RANDOM" | sed 's/.*reply //'
}

row() { # name, p50 p99 p99.9, what happened meanwhile
  printf '| %s | %s | %s | %s | %s |\n' "$1" $2 "$3" | tee -a "$work/rows"
}

fill() { # events
  redis-benchmark -p "$sierra_port" -c 50 -P 64 -n "$1" -r 1000000 \
    EAPPEND fill-__rand_int__ E PAYLOAD "$(printf '%01000d' 0)" >/dev/null 2>&1
}

# Of the size that segments have by default. The first one after a start may be shorter; the next one has 256 MiB.
default_segments() {
  serve "$work/default"
  append 5 warm-up >/dev/null
  local before
  before=$(segments)
  while [ "$(segments)" = "$before" ]; do fill 8000; done
  until [ "$(info bucket_0 | sed 's/.*open_segment_bytes=\([0-9]*\).*/\1/')" -gt $(((256 << 20) - seconds_each * rate * 600)) ]; do
    fill 1000
  done
  sleep 2
  before=$(segments)
  row "a segment of default size is sealed" "$(append "$seconds_each" sealing)" "$(($(segments) - before)) seals"
  stop
}

small_segments() {
  SIERRA_SEGMENT_SIZE_BYTES=1MB serve "$work/small-$1"
  append 5 warm-up >/dev/null
  local before
  before=$(segments)
  row "segments of 1 MB are sealed and merged" "$(append "$seconds_each" sealing)" "$(($(segments) - before)) seals"
  stop
}

nothing_else() { # name
  rm -rf "$work/quiet"
  serve "$work/quiet"
  append 5 warm-up >/dev/null
  row "$1" "$(append "$seconds_each" quiet)" "$(segments) segment"
  stop
}

count_runs() {
  { find "$work/large/buckets" -path '*/runs/*/index.eidx' 2>/dev/null || true; } | wc -l
}

# The runs are gone, so the start makes them again beside the appends: those that are late at first, then others, with
# more rest. They are put back afterwards, so that scrubs have no merges beside them.
large_segments() {
  local runs=("$work"/large/buckets/*/runs)
  mv "${runs[0]}" "$work/merged"
  serve "$work/large"
  append 5 warm-up >/dev/null
  local before
  for name in "late merges" "merges that nobody waits for"; do
    before=$(count_runs)
    row "$name, of indexes of $events events" "$(append "$seconds_each" merging)" "$before runs before, $(count_runs) after"
  done
  stop
  rm -rf "${runs[0]}"
  mv "$work/merged" "${runs[0]}"
  sync "$work" # with the mount option discard the disk is busy with the deleted files for a while
  sleep 10
}

scrubbing() { # bytes per second
  SIERRA_SCRUB_BYTES_PER_SECOND=$1 serve "$work/large"
  append 15 warm-up >/dev/null # a scrub begins 10 s after the start
  local before times
  before=$(info scrub_read_bytes)
  times=$(append "$seconds_each" scrubbing)
  row "a scrub reads $1 a second" "$times" "$(($(info scrub_read_bytes) - before)) bytes read"
  stop
}

medians() {
  awk -F' *[|] *' '
    function median(values,    sorted, n, i, j, x) {
      n = split(values, sorted, " ")
      for (i = 2; i <= n; i++) {
        x = sorted[i]
        for (j = i - 1; j > 0 && sorted[j] + 0 > x + 0; j--) sorted[j + 1] = sorted[j]
        sorted[j + 1] = x
      }
      return n % 2 ? sorted[(n + 1) / 2] : (sorted[n / 2] + sorted[n / 2 + 1]) / 2
    }
    !($2 in p999) { names[++count] = $2 }
    { p50[$2] = p50[$2] " " $3; p99[$2] = p99[$2] " " $4; p999[$2] = p999[$2] " " $5 }
    END {
      quiet = median(p999["nothing else"] " " p999["nothing else, once more"])
      for (i = 1; i <= count; i++) {
        name = names[i]
        printf "| %s | %d | %d | %d | %.1f |\n",
          name, median(p50[name]), median(p99[name]), median(p999[name]), median(p999[name]) / quiet
      }
    }' "$work/rows"
}

require redis-cli redis-benchmark awk
make_work_directory
build_load
"$sierradb" --version >"$work/version.log"
refuse_used_port "$sierra_port"
load size-fill --dir "$work/large" --events "$events" >/dev/null
sync "$work"

describe_machine
echo
echo "| durable appends of 1,000 bytes, $rate/s, while | p50 µs | p99 µs | p99.9 µs | |"
echo "|---|---:|---:|---:|---|"
for round in $(seq "$rounds"); do
  nothing_else "nothing else"
  large_segments
  default_segments
  nothing_else "nothing else, once more"
  small_segments "$round"
  scrubbing 4MB
  scrubbing 50MB
done
echo
echo "| medians of $rounds rounds, while | p50 µs | p99 µs | p99.9 µs | p99.9 against nothing else |"
echo "|---|---:|---:|---:|---:|"
medians
