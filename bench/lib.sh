# For sourcing by the benchmarks in this directory: servers, clients and arithmetic.
# shellcheck shell=bash

# A failed run inside $(…) ends the script, too.
shopt -s inherit_errexit
unset CDPATH

root=$(cd -P "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P)
sierradb=${SIERRADB:-$root/bin/sierradb}
sierra_port=${SIERRA_PORT:-19090}
redis_port=${REDIS_PORT:-16379}
pids=()

require() {
  for tool; do
    command -v "$tool" >/dev/null || { echo "$tool is needed" >&2 && exit 2; }
  done
}

# Everything is put on the disk of BENCH_DIR, in a directory that goes with the script.
make_work_directory() {
  mkdir -p "${BENCH_DIR:=$root/target}"
  work=$(mktemp -d "$BENCH_DIR/bench.XXXXXX")
  trap clean_up EXIT
  trap 'exit 130' INT TERM
}

clean_up() {
  for pid in "${pids[@]}"; do
    kill "$pid" 2>/dev/null && wait "$pid" 2>/dev/null
  done
  rm -rf "$work"
}

await_ping() { # port, process
  for _ in $(seq 600); do
    [ "$(redis-cli -p "$1" PING 2>/dev/null)" = PONG ] && return 0
    kill -0 "$2" 2>/dev/null || break
    sleep 0.1
  done
  echo "no server answers on port $1; it said:" >&2
  tail -n 20 "$work"/*.log >&2
  exit 1
}

refuse_used_port() { # port
  if redis-cli -p "$1" PING >/dev/null 2>&1; then
    echo "port $1 is in use" >&2
    exit 1
  fi
}

# With an empty directory and defaults: an append is answered when it is on the disk.
start_sierradb() {
  refuse_used_port "$sierra_port"
  "$sierradb" --version >"$work/version.log" # builds, if it has to
  mkdir "$work/sierradb"
  cd "$work" || exit
  serve "$work/sierradb"
}

# Starts a server, whose process id is in server then.
launch() { # directory, flags
  local store=$1
  shift
  "$sierradb" --dir "$store" --client-address "127.0.0.1:$sierra_port" "$@" >"$store.log" 2>&1 &
  server=$!
  pids+=("$server")
}

# Starts a server and waits until it answers.
serve() { # directory, flags
  launch "$@"
  await_ping "$sierra_port" "$server"
}

# Starts one of three nodes, whose process id is in server then; its client port is $sierra_port + index.
start_node() { # index
  local peers=() index
  refuse_used_port $((sierra_port + $1))
  for index in 0 1 2; do peers+=("127.0.0.1:$((sierra_port + 10 + index))"); done
  "$sierradb" --dir "$work/node$1" --client-address "127.0.0.1:$((sierra_port + $1))" \
    --node-index "$1" --node-count 3 --cluster-address "${peers[$1]}" \
    --peers "$(IFS=, && echo "${peers[*]}")" >>"$work/node$1.log" 2>&1 &
  server=$!
  pids+=("$server")
}

# Waits until appends are taken.
await_append() { # port
  for _ in $(seq 600); do
    redis-cli -p "$1" EAPPEND first E 2>/dev/null | grep -q event_id && return 0
    sleep 0.1
  done
  echo "port $1 takes no appends" >&2 && exit 1
}

# Waits until servers have written and merged their indexes, which would be in the figures of the next turn. They
# begin up to 20 s after the last new segment, and never rest for a second. With MERGES=beside nobody waits.
await_merges() { # processes
  local pid before
  [ "${MERGES:-awaited}" != beside ] || return 0
  sleep 21
  for pid; do
    before=
    until [ "$before" = "$(merging_ticks "$pid")" ]; do
      before=$(merging_ticks "$pid")
      sleep 2
    done
  done
}

# Processor time of the threads that write and merge indexes.
merging_ticks() { # process
  sed -n 's/.*(index-[a-z]*) //p' "/proc/$1"/task/*/stat 2>/dev/null | cut -d ' ' -f 12,13 || true
}

# Ends the server that was started last.
stop() { # signal; TERM if not given
  kill "-${1:-TERM}" "$server"
  wait "$server" 2>/dev/null || true
}

# Prints "requests/s p50 p99" of one run of redis-benchmark, times in milliseconds.
measure() { # port, arguments of redis-benchmark
  local port=$1 line
  shift
  line=$(redis-benchmark -p "$port" --csv "$@" 2>"$work/benchmark.err" | tr -d '"' | tail -n 1) || true
  case $line in
    *,[0-9]*) awk -F, '{ print $(NF-6), $(NF-3), $(NF-1) }' <<<"$line" ;;
    *)
      echo "redis-benchmark -p $port $* failed:" >&2
      cat "$work/benchmark.err" >&2
      return 1
      ;;
  esac
}

median() { # numbers, one per line
  sort -g | awk '{ v[NR] = $1 } END { print NR % 2 ? v[(NR+1)/2] : (v[NR/2] + v[NR/2+1]) / 2 }'
}

describe_machine() {
  local cpu disk
  cpu=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo 2>/dev/null | head -n 1)
  disk=$(df --output=fstype "$work" 2>/dev/null | tail -n 1)
  echo "machine: ${cpu:-$(uname -m)}, $(getconf _NPROCESSORS_ONLN) cores, $(uname -sr), ${disk:-unknown file system}"
  echo "commit:  $(git -C "$root" describe --always --dirty 2>/dev/null || echo unknown), $(head -n 1 "$work/version.log")"
  echo "client:  $(redis-benchmark --version)"
}
