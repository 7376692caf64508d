#!/usr/bin/env bash
# What an append costs: processor time of the server and time for the client, beside Redis with `appendfsync
# always`. Both are warm and take turns, ROUNDS times; the first appends after a start are measured by themselves,
# what TLS adds, and what the leader and a follower of three nodes pay for one.
#
#   bench/cost.sh
#   MERGES=beside bench/cost.sh   # does not wait between the turns until indexes are merged
#
# Also: APPENDS (of a run), WARM_UP (appends before the first run), BENCH_DIR (the disk), SIERRADB (the launcher),
# SIERRA_PORT, REDIS_PORT; the ports up to 12 above the first are used, too. Needs redis-server, redis-benchmark 7 and
# openssl.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
rounds=${ROUNDS:-5}
appends=${APPENDS:-200000}
warm_up=${WARM_UP:-700000}
payload=$(printf '%0128d' 0)
event=(EAPPEND stream:__rand_int__ UserCreated PAYLOAD "$payload")
tls_port=$((sierra_port + 1))
streams=10000
streams_all_new=2000000000

append() { # name, connections, pipelined requests, appends
  local load=(-c "$2" -P "$3" -n "$4" -r "$streams")
  case $1 in
    redis) measure "$redis_port" "${load[@]}" XADD stream:__rand_int__ '*' n UserCreated p "$payload" ;;
    tls) measure "$tls_port" --tls --cacert "$work/server.crt" "${load[@]}" "${event[@]}" ;;
    *) measure "$sierra_port" "${load[@]}" "${event[@]}" ;;
  esac
}

warm_up() { # name
  append "$1" 50 16 $((warm_up * 5 / 7)) >/dev/null
  append "$1" 50 1 $((warm_up * 2 / 7)) >/dev/null
}

processor_us() { # process
  awk -v ticks="$(getconf CLK_TCK)" '{ sub(/.*\) /, ""); print ($12 + $13) * 1000000 / ticks }' "/proc/$1/stat"
}

# Records what 50 connections get, and what each append costs these processes.
record_cost() { # name, file, processes
  local name=$1 file=$2 pid rate before=()
  shift 2
  for pid; do before+=("$(processor_us "$pid")"); done
  rate=$(append "$name" 50 1 "$appends" | cut -d ' ' -f 1)
  echo "$rate" >>"$work/$file.rate"
  for pid; do
    awk -v a="${before[0]}" -v b="$(processor_us "$pid")" -v n="$appends" 'BEGIN { printf "%.1f\n", (b - a) / n }'
    before=("${before[@]:1}")
  done >"$work/cost"
  head -n 1 "$work/cost" >>"$work/$file.cost"
  sed 1d "$work/cost" >>"$work/$file.others"
  echo "$file: $rate/s, $(paste -sd ' ' "$work/cost") us of processor time" >&2
}

# The 99th percentile of PING, in milliseconds, while eight connections append.
ping_beside_appends() { # name, port
  local appending
  append "$1" 8 1 "$((appends / 4))" >/dev/null &
  appending=$!
  measure "$2" -c 1 -n 5000 PING | cut -d ' ' -f 3 >>"$work/$1.ping"
  wait "$appending"
}

take_turn() { # name, process, port
  record_cost "$1" "$1" "$2"
  append "$1" 50 16 $((appends * 2)) | cut -d ' ' -f 1 >>"$work/$1.piped"
  append "$1" 1 1 $((appends / 20)) | cut -d ' ' -f 2 >>"$work/$1.single"
  ping_beside_appends "$1" "$3"
  streams=$streams_all_new record_cost "$1" "$1.new" "$2"
}

median_of() { [ -s "$work/$1" ] && median <"$work/$1" || echo -; }

# The last column is the median of the rounds' quotients: a machine that changes its speed changes it for both.
row() { # what, figure, unit
  local quotient
  quotient=$(paste "$work/sierradb.$2" "$work/redis.$2" | awk '{ print $1 / $2 }' | median)
  printf '| %s | %s%s | %s%s | %.2f |\n' \
    "$1" "$(median_of "redis.$2")" "$3" "$(median_of "sierradb.$2")" "$3" "$quotient"
}

require redis-server redis-benchmark redis-cli awk openssl
make_work_directory
"$sierradb" --version >"$work/version.log"

for start in 1 2 3; do
  serve "$work/first$start"
  record_cost sierradb first "$server"
  stop
done

openssl req -x509 -newkey rsa:2048 -nodes -days 2 -keyout "$work/server.key" -out "$work/server.crt" \
  -subj /CN=localhost -addext subjectAltName=DNS:localhost,IP:127.0.0.1 2>/dev/null
serve "$work/sierradb" --tls-address "127.0.0.1:$tls_port" \
  --tls-certificate "$work/server.crt" --tls-key "$work/server.key"
ours=$server
start_redis
redis=${pids[-1]}
for name in sierradb redis tls; do warm_up "$name"; done
for round in $(seq "$rounds"); do
  await_merges "$ours"
  take_turn redis "$redis" "$redis_port"
  record_cost tls tls "$ours"
  take_turn sierradb "$ours" "$sierra_port"
done
kill "$ours" "$redis"
wait "$ours" "$redis" || true

# One partition, so that one node leads everything.
export SIERRA_PARTITION_COUNT=1
nodes=()
for index in 0 1 2; do start_node "$index" && nodes+=("$server"); done
await_ping "$sierra_port" "$server"
await_append "$sierra_port"
leader=$(redis-cli -p "$sierra_port" INFO cluster | tr -d '\r' | sed -n 's/^cluster_partition_0:.*leader=\([0-9]*\).*/\1/p')
sierra_port=$((sierra_port + leader))
others=("${nodes[@]}")
unset "others[$leader]"
warm_up sierradb
for round in $(seq "$rounds"); do
  record_cost sierradb cluster "${nodes[leader]}" "${others[@]}"
done

describe_machine
echo
echo "| | Redis | SierraDB | SierraDB/Redis |"
echo "|---|---:|---:|---:|"
row "processor time per append, 50 connections" cost " us"
row "the same, if each begins a stream" new.cost " us"
row "appends/s, 50 connections" rate ""
row "the same, if each begins a stream" new.rate ""
row "appends/s, 50 connections, \`-P 16\`" piped ""
row "one append at a time, p50" single " ms"
row "\`PING\` beside 8 connections that append, p99" ping " ms"
echo
echo "By TLS: $(median_of tls.cost) us each, $(median_of tls.rate)/s."
echo "First $appends appends after a start: $(median_of first.cost) us each."
echo "Three nodes: $(median_of cluster.cost) us at the leader, $(median_of cluster.others) us at each follower."
