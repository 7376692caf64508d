#!/usr/bin/env bash
# Redis's commands for streams, here and on Redis with `appendfsync always`: the same client programs, in turns.
# The rows that are named, or all:
#
#   add      XADD to 10,000 streams by 50 clients, with 1 and with 16 under way each; EAPPEND beside it
#   workers  XREADGROUP and XACK on one stream: 50 workers with COUNT 100 and with COUNT 1, and one with COUNT 1
#
#   bench/redis-streams.sh
#   ENTRIES=20000 ROUNDS=1 MERGES=beside bench/redis-streams.sh add
#
# Figures are medians of ROUNDS rounds, after one that does not count. Values have 128 bytes.
#
# Also: BENCH_DIR (the disk), SIERRADB (the launcher), SIERRA_PORT, REDIS_PORT. Needs redis-server 7, redis-benchmark
# and a JDK. Redis keeps all entries in memory: about 2 GB with the defaults.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
entries=${ENTRIES:-200000}
rounds=${ROUNDS:-5}
rows=${*:-add workers}
payload=$(printf 'x%.0s' $(seq 128))

rate() { # port, requests under way of each client, requests, command
  measure "$1" -c 50 -P "$2" -n "$3" -r 10000 "${@:4}" | cut -d ' ' -f 1
}

# The turns of rows: each prints a rate. The first argument is a port, the second a new stream.
xadd() { rate "$1" "$3" "$4" XADD stream:__rand_int__ '*' n UserCreated p "$payload"; }
workers() { load workers --port "$1" --stream "$2" --workers "$3" --count "$4" --entries "$5"; }
eappend() {
  if [ "$1" = "$redis_port" ]; then
    xadd "$@"
  else
    rate "$1" "$3" "$4" EAPPEND events:__rand_int__ UserCreated PAYLOAD "$payload"
  fi
}

row() { # title, turn, its further arguments
  local title=$1 turn=$2 round port ours theirs
  shift 2
  for round in $(seq 0 "$rounds"); do
    for port in "$sierra_port" "$redis_port"; do
      [ "$round" -gt 1 ] || : >"$work/rates-$port"
      "$turn" "$port" "${title// /-}-$round" "$@" >>"$work/rates-$port"
      [ "$port" != "$sierra_port" ] || await_merges "$server"
    done
  done
  ours=$(median <"$work/rates-$sierra_port")
  theirs=$(median <"$work/rates-$redis_port")
  awk -v title="$title" -v ours="$ours" -v theirs="$theirs" \
    'BEGIN { printf "| %s | %.0f | %.0f | %.2f |\n", title, ours, theirs, ours / theirs }'
}

add_rows() {
  row "XADD, 50 clients" xadd 1 "$entries"
  row "EAPPEND, 50 clients" eappend 1 "$entries"
  row "XADD, 50 clients, 16 under way each" xadd 16 $((2 * entries))
  row "EAPPEND, 50 clients, 16 under way each" eappend 16 $((2 * entries))
}

workers_rows() {
  row "read 100, acknowledge 100, 50 workers" workers 50 100 $((2 * entries))
  row "read 1, acknowledge 1, 50 workers" workers 50 1 $((entries / 2))
  row "read 1, acknowledge 1, one worker" workers 1 1 $((entries / 50))
}

for name in $rows; do
  case $name in
    add | workers) ;;
    *) echo "there is no row $name: expected add or workers" >&2 && exit 2 ;;
  esac
done
require redis-server redis-cli redis-benchmark awk
make_work_directory
[[ $rows != *workers* ]] || build_load
start_sierradb
start_redis
describe_machine
echo "| entries/s | SierraDB | Redis | Redis = 1 |"
echo "|---|---:|---:|---:|"
for name in $rows; do
  "${name}_rows"
done
