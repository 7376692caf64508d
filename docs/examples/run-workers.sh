#!/usr/bin/env bash
# Runs the five workers, each with a group of its own, on the first of three nodes while entries are added. Kills each
# node (-9) and starts it again. Then checks that every worker has handled every entry, and none after its
# acknowledgement. Needs redis-cli, a JDK 25, Python 3, Node.js and Go; fetches the libraries.
#
#   docs/examples/run-workers.sh [work directory] [first of six ports]
#
# SIERRADB is the launcher, if it is not bin/sierradb. PATIENCE is the longest wait for a step, in seconds.
set -eu
unset CDPATH
examples=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$examples/../.." && pwd)
work=${1:-$(mktemp -d)}
port=${2:-9390}
workers="python javascript go lettuce spring"
peers=127.0.0.1:$((port + 3)),127.0.0.1:$((port + 4)),127.0.0.1:$((port + 5))
mkdir -p "$work"
cd "$work"
. "$root/bin/find-jdk.sh"
find_jdk javac
PATH=$JAVA_HOME/bin:$PATH
trap 'kill $(jobs -p) 2>/dev/null; wait' EXIT

say() { echo "$(date +%T) $*"; }

cli() { redis-cli -e -p $((port + $1)) "${@:2}" 2>>redis-cli.err; } # node, command

await() { # command that has to succeed within PATIENCE seconds
  local end=$((SECONDS + ${PATIENCE:-120}))
  until "$@" >/dev/null; do
    [ $SECONDS -lt $end ] || { say "FAILED to wait for: $*" && exit 1; }
    sleep 0.5
  done
}

start_node() { # index
  "${SIERRADB:-$root/bin/sierradb}" --dir "$data/node$1" --node-index "$1" --node-count 3 --peers "$peers" \
    --client-address "127.0.0.1:$((port + $1))" --cluster-address "127.0.0.1:$((port + 3 + $1))" \
    --admin-address off >>"node$1.log" 2>&1 &
  nodes[$1]=$!
}

start_worker() { # name, command
  "${@:2}" "$port" >"$1.out" 2>"$1.err" &
}

# Adds entries through any node that answers. IDMP makes one entry of a repeated XADD.
add_entries() {
  local job=0 node=0
  until [ -e "$data/enough" ]; do
    until cli $node XADD jobs IDMP producer $job '*' job "größe-客户-$job" >added; do
      node=$(((node + 1) % 3))
      sleep 0.2
    done
    echo "$(cat added) größe-客户-$job"
    job=$((job + 1))
    sleep 0.05
  done
}

have_acknowledged() { # the entry with this id
  for name in $workers; do grep -qx "acknowledged $1" "$name.out" || return 1; done
}

await_workers() {
  await cli 0 XLEN jobs
  sleep 1
  await have_acknowledged "$(tail -n 1 entries.txt | cut -d ' ' -f 1)"
}

nothing_is_pending() {
  for name in $workers; do [ "$(cli 0 XPENDING jobs "$name" | head -n 1)" = 0 ] || return 1; done
}

say "libraries, in $work"
cp "$examples"/{worker.mjs,worker.go,pom.xml} .
[ -d venv ] || { python3 -m venv venv && venv/bin/pip install -q redis; }
[ -d node_modules ] || npm install --silent --no-audit --no-fund redis
[ -f go.mod ] || { go mod init worker && go mod tidy; } 2>go.log
go build -o worker worker.go
[ -d lib ] || "$root/mvnw" -q -f pom.xml package
javac -proc:none -d classes -cp 'lib/*' "$examples"/*Worker.java

data=$(mktemp -d "$PWD/data.XXXXXX")
for node in 0 1 2; do start_node $node; done
await cli 0 XADD first '*' is ready
start_worker python venv/bin/python "$examples/worker.py"
start_worker javascript node worker.mjs
start_worker go ./worker
start_worker lettuce java -Dstdout.encoding=UTF-8 -cp 'classes:lib/*' LettuceWorker
start_worker spring java -Dstdout.encoding=UTF-8 -cp 'classes:lib/*' SpringWorker
add_entries >entries.txt &
adding=$!
await test -s entries.txt
await_workers

for node in 0 1 2; do
  say "killing node $node, at $(wc -l <entries.txt) entries"
  kill -9 "${nodes[$node]}"
  wait "${nodes[$node]}" 2>/dev/null || true
  start_node $node
  await cli $node XADD first '*' is ready
  await_workers
done
touch "$data/enough"
wait $adding
await_workers
await nothing_is_pending

failed=0
for name in $workers; do
  awk -v name="$name" '
    FILENAME == "entries.txt" { missing[$0]; entries++; next }
    $1 == "handling" { delete missing[$2 " " $3]; handled++; if ($2 in acknowledged) late++ }
    $1 == "acknowledged" { acknowledged[$2] }
    END {
      for (entry in missing) lost++
      printf "%s: %d entries, handled %d times; %d never, %d after their acknowledgement\n",
          name, entries, handled, lost, late
      exit lost + late > 0
    }' entries.txt "$name.out" || failed=1
done
exit $failed
