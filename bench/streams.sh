#!/usr/bin/env bash
# A stream for every order: fills a store with streams that are all new, and compares these appends with those to
# streams that it knows, at each tenth of the way. Nothing waits for merges. Then the rows that are named, or all:
#
#   latency  p99.9 of 1,000 appends/s beside 20,000 new streams/s
#   list     ESTREAMS of 100 streams from anywhere
#   count    ECOUNT PREFIX of about 2/15 of the streams
#   gone     how long a count goes on whose client has gone
#   start    the start after SIGKILL with open segments that are nearly full, and the first 2 million appends after it
#   fill     none of them
#
#   bench/streams.sh
#   STREAMS=100000000 bench/streams.sh count start
#   STREAMS=30000000 NODES=3 bench/streams.sh
#   OPEN=empty bench/streams.sh start   # with open segments that have just begun, whose zeros a start reads
#   OTHER=../before bench/streams.sh    # in turns with the build in that directory
#
# Figures are medians of ROUNDS rounds. A server is suspended during the turn of the other build, so that its merges
# neither gain time nor take it. Three nodes are not, because they would give each other up.
#
# Also: BUCKETS, LISTS (requests of a round), BENCH_DIR (the disk), SIERRADB (the launcher), SIERRA_PORT; the ports up
# to 32 above it are used, too. Needs Linux, redis-benchmark 7 and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
streams=${STREAMS:-10000000}
nodes=${NODES:-1}
rounds=${ROUNDS:-5}
lists=${LISTS:-10000}
rows=${*:-latency list count gone start}
export SIERRA_BUCKET_COUNT=${BUCKETS:-auto}

limit_seconds=10 # of a count, which can take minutes
after_start=$((streams < 10000000 ? streams / 5 : 2000000))
numbers=750000000 # written with 12 digits, so 2/15 of them begin with 0001
payload=$(printf '%0128d' 0)
batch=0
first_port=$sierra_port
builds=(this ${OTHER:+other})
declare -A launcher=([this]=$sierradb) servers=() segment_bytes=()
[ -z "${OTHER:-}" ] || launcher[other]=$(cd "$OTHER" && pwd -P)/bin/sierradb

wants() { [[ " $rows " = *" $1 "* ]]; }
millis() { echo $((${EPOCHREALTIME/[.,]/} / 1000)); }
ask() { redis-cli -p "$sierra_port" "$@"; }
field() { sed -n "/^$1\$/{n;p;q}"; }
record() { echo "$2" >>"$work/$build/$1"; } # figure, value

# ---- Servers

start_servers() {
  local index
  if [ "$nodes" = 1 ]; then
    launch "$work/$build/node0"
  else
    for index in 0 1 2; do work=$work/$build start_node "$index"; done
  fi
  servers[$build]=${pids[*]}
  pids=()
}

kill_servers() {
  # shellcheck disable=SC2086
  { kill -KILL ${servers[$build]:-} && wait ${servers[$build]}; } 2>/dev/null || true
  servers[$build]=
}

# Runs a command for each build.
in_turns() {
  for build in "${builds[@]}"; do
    sierradb=${launcher[$build]}
    sierra_port=$first_port
    [ "$build" = this ] || sierra_port=$((first_port + 20))
    [ -z "${servers[$build]:-}" ] || [ "$nodes" != 1 ] || kill -CONT "${servers[$build]}"
    "$@"
    [ -z "${OTHER:-}" ] || [ "$nodes" != 1 ] || kill -STOP "${servers[$build]}"
  done
}

in_rounds() {
  for _ in $(seq "$rounds"); do in_turns "$@"; done
}

# Until an append is answered; asked in this shell, because a process of its own takes as long as the answer.
await_stream() { # stream
  local reply= end=$((SECONDS + 600))
  until [ "${reply:0:1}" = "*" ]; do
    [ "$SECONDS" -lt "$end" ] || { tail -n 20 "$work/$build"/*.log >&2 && exit 1; }
    reply=$({ exec 3<>"/dev/tcp/127.0.0.1/$sierra_port" && printf 'EAPPEND %s E\r\n' "$1" >&3 \
      && read -r -t 5 reply <&3 && echo "$reply"; } 2>/dev/null) || true
    [ "${reply:0:1}" = "*" ] || sleep 0.01
  done
}

# In a cluster each partition has an election of its own.
await_partitions() {
  for tag in $(seq 200); do await_stream "first{$tag}"; done
}

# Starts with an empty store, and finds for each bucket a tag that leads there.
begin() {
  local tag partition buckets
  refuse_used_port "$sierra_port"
  mkdir "$work/$build"
  start_servers
  await_partitions
  buckets=$(info 'bucket_[0-9][0-9]*' | wc -l)
  for tag in $(seq 200); do
    partition=$(ask EAPPEND "first{$tag}" E | field partition_id)
    tags[partition % buckets]=$tag
  done
  append 'known-__rand_int__' 1000 "$((after_start / 4))" >/dev/null # compiled by then
}

restart() {
  kill_servers
  start_servers
  await_partitions
}

# ---- Appends

append() { # stream, different numbers in it, appends
  measure "$sierra_port" -c 50 -P 16 -n "$3" -r "$2" EAPPEND "$1" OrderPlaced PAYLOAD "$payload" | cut -d . -f 1
}

# Names end with the number of their batch, so hardly any comes twice.
new_and_known() { # figure, new streams, appends to known ones
  local new known
  batch=$((batch + 1))
  new=$(append "order-__rand_int__-$batch" "$numbers" "$2")
  known=$(append 'known-__rand_int__' 1000 "$3")
  record "$1.new" "$new"
  record "$1.known" "$known"
  record "$1.ratio" "$(awk "BEGIN { printf \"%.2f\", $new / $known }")"
}

print_tenth() { # which
  local server=${servers[$build]%% *}
  printf '| %s | %s | %.0f | %.0f | %.2f | %d |\n' "$build" "$(ask ECOUNT | field streams)" \
    "$(median <"$work/$build/$1.new")" "$(median <"$work/$build/$1.known")" "$(median <"$work/$build/$1.ratio")" \
    "$(awk '/^RssAnon/ { print int($2 / 1024) }' "/proc/$server/status")"
}

count_files() {
  local files events
  files=$(find "$work/$build/node0" -type f 2>/dev/null | wc -l) || true
  events=$(ask ECOUNT | field events)
  record files "$files"
  record billion $((files * 1000000000 / events))
}

# ---- Rows

latency() {
  local options=(latency --port "$sierra_port" --subscribers 0) beside
  batch=$((batch + 1))
  load "${options[@]}" --rate 20000 --seconds 14 --streams 1000000 --stream "beside-$batch" >/dev/null &
  beside=$!
  record latency "$(load "${options[@]}" --rate 1000 --seconds 13 --streams 1000 | awk '{ print $NF / 1000 }')"
  wait "$beside"
}

list() {
  redis-benchmark -p "$sierra_port" -c 1 -n "$lists" -r "$numbers" \
    ESTREAMS PREFIX order- AFTER order-__rand_int__ COUNT 100 >"$work/list"
  record list.p50 "$(awk '$2 == "<=" && $1 + 0 >= 50 { print $3; exit }' "$work/list")"
  record list.p999 "$(awk '$2 == "<=" && $1 + 0 >= 99.9 { print $3; exit }' "$work/list")"
}

count() {
  local begun
  begun=$(millis)
  if timeout "$limit_seconds" redis-cli -e -p "$sierra_port" ECOUNT PREFIX order-0001 >"$work/count"; then
    record count $(($(millis) - begun))
    record counted "$(field streams <"$work/count")"
  else
    [ $? = 124 ] || exit 1
    record count $((limit_seconds * 1000))
    restart # it may go on counting
  fi
}

# Processor time of the threads that carry long reads, in milliseconds.
reading_millis() {
  local threads
  threads=$(grep -l '^ForkJoinPool' "/proc/${servers[$build]%% *}"/task/*/comm 2>/dev/null) || true
  # shellcheck disable=SC2086
  { cat /dev/null ${threads//comm/schedstat} 2>/dev/null || true; } | awk '{ n += $1 } END { printf "%d", n / 1e6 }'
}

# For a user who sees only some streams they are counted one by one.
gone() {
  local user=(--user orders --pass orders-of-a-benchmark --no-auth-warning) left busy before now
  ask -e ACL SETUSER orders on '>orders-of-a-benchmark' '~order-*' +@read >/dev/null
  ask -e "${user[@]}" ESTREAMS COUNT 1 >/dev/null
  if timeout 0.3 redis-cli -p "$sierra_port" "${user[@]}" ECOUNT PREFIX order- >/dev/null; then
    return # too few streams to leave before the answer
  fi
  left=$(millis)
  busy=$left
  before=$(reading_millis)
  while [ $(($(millis) - busy)) -lt 500 ] && [ $((busy - left)) -lt $((limit_seconds * 1000)) ]; do
    sleep 0.01
    now=$(reading_millis)
    [ "$now" -le $((before + 1)) ] || busy=$(millis)
    before=$now
  done
  record gone $((busy - left))
  [ $((busy - left)) -lt $((limit_seconds * 1000)) ] || restart
}

append_to_bucket() { # bucket, appends
  batch=$((batch + 1))
  append "order-__rand_int__-$batch{${tags[$1]}}" "$numbers" "$2" >/dev/null
}

open_bytes() { # bucket
  info "bucket_$1" | sed 's/.*open_segment_bytes=\([0-9]*\).*/\1/'
}

# Watches a segment from its beginning to its end: files are longer than their events.
find_segment_length() {
  local ends=0 before=0 now
  while [ "$ends" -lt 2 ]; do
    append_to_bucket 0 4000
    now=$(open_bytes 0)
    [ "$now" -ge "$before" ] || { ends=$((ends + 1)) && segment_bytes[$build]=$before; }
    before=$now
  done
}

fill_open_segment() { # bucket
  local full=${segment_bytes[$build]} open
  while open=$(open_bytes "$1") && [ "$open" -lt $((full * 92 / 100)) ]; do
    append_to_bucket "$1" $(((full * 96 / 100 - open) / 350))
  done
}

end_open_segment() { # bucket
  while [ "$(open_bytes "$1")" -gt $((${segment_bytes[$build]} / 2)) ]; do append_to_bucket "$1" 10000; done
}

start() {
  local bucket begun
  [ -n "${segment_bytes[$build]:-}" ] || find_segment_length
  for bucket in "${!tags[@]}"; do fill_open_segment "$bucket"; done
  [ "${OPEN:-full}" = full ] || for bucket in "${!tags[@]}"; do end_open_segment "$bucket"; done
  kill_servers
  begun=$(millis)
  start_servers
  for bucket in "${!tags[@]}"; do await_stream "first{${tags[bucket]}}"; done
  record start $(($(millis) - begun))
  await_partitions
  for _ in $(seq 10); do new_and_known started $((after_start / 20)) $((after_start / 20)); done
}

row() { # figure, what it is
  [ -s "$work/this/$1" ] || [ -s "$work/other/$1" ] || return 0
  printf '| %s |' "$2"
  for build in "${builds[@]}"; do
    printf ' %s |' "$([ -s "$work/$build/$1" ] && median <"$work/$build/$1" || echo -)"
  done
  echo
}

# ---- The run

require_room() {
  local more=0 needed free
  ! wants start || more=$((2000000 + rounds * (after_start / 2 + ${BUCKETS:-1} * 1000000)))
  needed=$(((streams + more) * 550 * nodes * ${#builds[@]} / 1000000))
  free=$(df --output=avail -B MB "$work" | tr -dc 0-9)
  echo "This needs $needed MB of the $free MB that are free, and on two cores about" \
    "$(((streams + more) * nodes * ${#builds[@]} / 6000000 + rounds * ${#builds[@]} / 2 + 1)) minutes." >&2
  [ "$needed" -lt "$free" ] || exit 1
}

for name in $rows; do
  [[ $name =~ ^(latency|list|count|gone|start|fill)$ ]] || { sed -n '2,22s/^# \{0,1\}//p' "$0" >&2 && exit 2; }
done
require redis-benchmark redis-cli awk timeout
make_work_directory
trap 'for build in "${builds[@]}"; do kill_servers; done; clean_up' EXIT
require_room
! wants latency || build_load
for build in "${builds[@]}"; do "${launcher[$build]}" --version >>"$work/version.log"; done
tags=()
in_turns begin

describe_machine
echo "store:   $nodes node(s), ${#tags[@]} bucket(s)"
echo
echo "| build | streams | new/s | known/s | new against known | MB that are not mapped files |"
echo "|---|---:|---:|---:|---:|---:|"
each=$((streams / 10 / rounds))
for tenth in $(seq 10); do
  in_rounds new_and_known "$tenth" "$each" $((each < 200000 ? each : 200000))
  in_turns print_tenth "$tenth"
done
in_turns count_files
for name in latency list count gone start; do
  wants "$name" || continue
  echo "$name …" >&2
  in_rounds "$name"
done

echo
echo "| medians of $rounds rounds |$(printf ' %s |' "${builds[@]}")"
echo "|---|$(printf -- '---:|%.0s' "${builds[@]}")"
row latency "p99.9 of 1,000 appends/s beside 20,000 new streams/s, ms"
row list.p50 "\`ESTREAMS … COUNT 100\`, p50, ms"
row list.p999 "the same, p99.9 of $lists"
row count "\`ECOUNT PREFIX\`, ms; given up after $limit_seconds s"
row counted "streams that it has counted"
row gone "a count goes on after its client has gone, ms; given up after $limit_seconds s"
row start "start after \`kill -9\`, ms"
row started.new "new/s in the first $after_start appends after it"
row started.known "known/s"
row started.ratio "new against known"
row files "files after the last tenth"
row billion "in proportion, for a billion events"
