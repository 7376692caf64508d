#!/usr/bin/env bash
# Appends of this server beside those of other stores, alone and as three nodes on this machine. All of them sync
# each write before they answer it. They take turns, ROUNDS times, and those that are not installed are left out:
#
#   redis          apt-get install redis-server
#   NATS           go install github.com/nats-io/nats-server/v2@v2.15.3
#                  go install github.com/nats-io/natscli/nats@latest
#   UmaDB          apt-get install protobuf-compiler; cargo install umadb --version 0.7.8
#   sierradb-rust  cargo install sierradb-server --version 0.3.1
#
#   bench/peers.sh
#   ROUNDS=1 SECONDS_EACH=2 NODES=3 bench/peers.sh   # only with three nodes
#   MERGES=beside bench/peers.sh                     # does not wait between the turns until indexes are merged
#
# Also: BENCH_DIR (the disk), SIERRADB (the launcher), SIERRA_PORT; the ports up to 70 above it are used, too.
# Needs redis-benchmark 7 and a JDK. `nats bench` sends the next 16 when the last 16 are answered. Appends
# that begin a stream are measured for the stores that redis-benchmark can ask.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
PATH=$PATH:$HOME/.cargo/bin:$HOME/go/bin
rounds=${ROUNDS:-5}
seconds=${SECONDS_EACH:-5}
rust=$HOME/.cargo/bin/sierradb
payload=$(printf '%0128d' 0)
streams_all_new=2000000000
nats_port=$((sierra_port + 20))
umadb_port=$((sierra_port + 30))
rust_port=$((sierra_port + 40))
redis_port=$((sierra_port + 50))

has() { # store
  case $1 in
    sierradb | client) true ;;
    redis) command -v redis-server >/dev/null ;;
    nats) command -v nats-server >/dev/null && command -v nats >/dev/null ;;
    umadb) command -v umadb >/dev/null && command -v cargo >/dev/null ;;
    rust) [ -x "$rust" ] ;;
  esac
}

version_of() { # store
  case $1 in
    sierradb) echo "SierraDB" ;;
    client) echo "SierraDB, Java client" ;;
    redis) redis-server --version | sed 's/.* v=\([^ ]*\).*/Redis \1/' ;;
    nats) nats-server --version | sed 's/.*v/NATS JetStream /' ;;
    umadb) cargo install --list | sed -n 's/^umadb v\(.*\):/UmaDB \1/p' ;;
    rust) "$rust" --version | sed 's/^[^ ]* /sierradb-server /' ;;
  esac
}

run() { # log, command
  local log=$1
  shift
  "$@" >"$work/$log.log" 2>&1 &
  server=$!
  pids+=("$server")
}

start_nats() { # nodes
  local index routes
  routes=$(for index in 0 1 2; do printf '"nats://127.0.0.1:%s",' $((nats_port + 5 + index)); done)
  for index in $(seq 0 $(($1 - 1))); do
    {
      echo "server_name: node$index"
      echo "listen: 127.0.0.1:$((nats_port + index))"
      echo "jetstream { store_dir: $work/nats$1-$index, sync_interval: always }"
      [ "$1" = 1 ] || echo "cluster { name: peers, listen: 127.0.0.1:$((nats_port + 5 + index)), routes: [$routes] }"
    } >"$work/nats$index.conf"
    run "nats$index" nats-server -c "$work/nats$index.conf"
  done
  for _ in $(seq 60); do
    nats_bench sync --create --replicas="$1" --maxbytes=8GB --msgs=10 >/dev/null 2>&1 && return 0
    sleep 1
  done
  echo "NATS takes no messages" >&2 && exit 1
}

nats_bench() { # sync or async, flags
  local kind=$1
  shift
  nats -s "nats://127.0.0.1:$nats_port" --no-context bench js pub "$kind" --size=128 --no-progress \
    --multisubject --multisubjectmax=10000 "$@" stream
}

start_umadb() {
  mkdir -p "$root/target/append-umadb/src"
  cp "$root/bench/append-umadb.rs" "$root/target/append-umadb/src/main.rs"
  (
    cd "$root/target/append-umadb"
    [ -f Cargo.toml ] || cargo init --quiet --name append-umadb .
    cargo add --quiet umadb-client@0.7.8 umadb-dcb@0.7.8
    cargo add --quiet tokio@1 --features full
    cargo build --quiet --release
  ) >&2
  run umadb umadb --listen "127.0.0.1:$umadb_port" --db-path "$work/umadb"
}

# Three nodes find each other by multicast, and so have to listen everywhere. An append before that fails.
start_rust() { # nodes
  local index cluster=()
  printf '[append]\nstrict_versioning = false\n[network]\nmdns = %s\n' "$([ "$1" = 1 ] && echo false || echo true)" >"$work/rust.toml"
  for index in $(seq 0 $(($1 - 1))); do
    [ "$1" = 1 ] || cluster=(--node-index "$index" --node-count 3 --mdns true
      --cluster-address "/ip4/0.0.0.0/tcp/$((rust_port + 5 + index))")
    run "rust$index" "$rust" --dir "$work/rust$1-$index" --config "$work/rust.toml" \
      --client-address "127.0.0.1:$((rust_port + index))" "${cluster[@]}"
  done
  sleep 5
  await_append "$rust_port"
  # Its nodes part for good when nobody has appended for some seconds.
  while sleep 1; do redis-cli -p "$rust_port" EAPPEND first E; done >/dev/null 2>&1 &
  pids+=($!)
}

start() { # store, nodes
  case $1 in
    sierradb)
      if [ "$2" = 1 ]; then
        serve "$work/alone"
      else
        for index in 0 1 2; do start_node "$index"; done
        await_append "$sierra_port"
      fi
      # Other servers run for days, too, before somebody looks at them.
      rate sierradb 50 16 1000000 >/dev/null
      rate sierradb 50 1 100000 >/dev/null
      ;;
    client) ;;
    redis) start_redis ;;
    nats) start_nats "$2" ;;
    umadb) start_umadb ;;
    rust) start_rust "$2" ;;
  esac
}

rate() { # store, clients, appends under way of each, appends, streams (10,000 if not given)
  local port=$sierra_port command=(EAPPEND s-__rand_int__ UserCreated PAYLOAD "$payload") kind=sync
  case $1 in
    client)
      load append --nodes "127.0.0.1:$sierra_port,127.0.0.1:$((sierra_port + 1)),127.0.0.1:$((sierra_port + 2))" \
        --threads "$2" --under-way "$3" --appends "$4" --warm-up 200000
      return
      ;;
    nats)
      [ "$3" = 1 ] || kind="async --batch=$3"
      # shellcheck disable=SC2086
      nats_bench $kind --clients="$2" --msgs="$4" 2>/dev/null | sed -n 's/.* stats: \([0-9,]*\) msgs.*/\1/p' | tr -d ,
      return
      ;;
    umadb)
      "$root/target/append-umadb/target/release/append-umadb" "http://127.0.0.1:$umadb_port" "$2" "$3" "$4"
      return
      ;;
    redis) port=$redis_port command=(XADD s-__rand_int__ '*' type UserCreated payload "$payload") ;;
    rust) port=$rust_port ;;
  esac
  measure "$port" -c "$2" -P "$3" -n "$4" -r "${5:-10000}" "${command[@]}" | cut -d ' ' -f 1 | cut -d . -f 1
}

# Measures for about so many seconds, after a short look at how fast the store is.
take_turn() { # nodes, store
  local test clients under_way streams first result
  for test in "50 1" "50 16" "1 1" "50 16 $streams_all_new"; do
    read -r clients under_way streams <<<"$test"
    [ -z "$streams" ] || [[ $2 =~ ^(sierradb|redis|rust)$ ]] || continue
    if [ "$2" = client ]; then # a new JVM shows little in a short look
      first=$(tail -n 1 "$work/$1.sierradb.$clients.$under_way")
    else
      first=$(rate "$2" "$clients" "$under_way" $((clients * under_way * 5 + 100)) "$streams") || continue
    fi
    result=$(rate "$2" "$clients" "$under_way" $((first * seconds + clients * under_way)) "$streams") || continue
    echo "$result" >>"$work/$1.$2.$clients.$under_way${streams:+.new}"
    echo "$1 nodes, $2, $clients clients, $under_way under way${streams:+, new streams}: $result/s" >&2
  done
  [ "$2" != sierradb ] && [ "$2" != client ] || await_merges $(pgrep -f "$work/(alone|node)")
}

measure_all() { # nodes, stores
  local nodes=$1 store name row test
  shift
  for store; do start "$store" "$nodes"; done
  for _ in $(seq "$rounds"); do
    for store; do take_turn "$nodes" "$store"; done
  done
  echo
  row="| appends/s, $([ "$nodes" = 1 ] && echo alone || echo three nodes) |"
  for store; do row+=" $(version_of "$store") |"; done
  printf '%s\n|---|%s\n' "$row" "$(printf -- '---:|%.0s' "$@")"
  for test in "50 clients.50.1" "50 clients, 16 under way each.50.16" \
    "the same, each begins a stream.50.16.new" "one client.1.1"; do
    row="| ${test%%.*} |"
    for store; do
      name=$work/$nodes.$store.${test#*.}
      row+=" $([ -f "$name" ] && median <"$name" || echo -) |"
    done
    echo "$row"
  done
  for pid in "${pids[@]}"; do kill "$pid" && wait "$pid" || true; done 2>/dev/null
  pids=()
}

require redis-benchmark redis-cli awk
make_work_directory
build_load
cd "$work"
"$sierradb" --version >"$work/version.log"
describe_machine
alone=() three=()
for store in sierradb redis nats umadb rust; do ! has "$store" || alone+=("$store"); done
for store in sierradb client nats rust; do ! has "$store" || three+=("$store"); done
for nodes in ${NODES:-1 3}; do
  if [ "$nodes" = 1 ]; then measure_all 1 "${alone[@]}"; else measure_all 3 "${three[@]}"; fi
done
