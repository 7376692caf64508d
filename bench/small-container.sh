#!/usr/bin/env bash
# An import into a container with the least memory that is supported: from outside, and by docker exec, which
# shares the container's memory. Each line begins a stream and has an event_id. Then verify and stats run beside
# the server. Prints how long each took, and the most memory that the system could not take back.
#
#   bench/small-container.sh [IMAGE]    # sierradb if none is named
#
# Also: MEMORY (448m), EVENTS (10,000,000), WAYS (outside exec), BENCH_DIR (the disk), SIERRA_PORT. Needs Linux, docker,
# redis-cli and 600 bytes of disk a line.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
image=${1:-sierradb}
memory=${MEMORY:-448m}
lines=${EVENTS:-10000000}
container=sierradb-small-$$

require docker redis-cli awk
refuse_used_port "$sierra_port"
make_work_directory
trap 'docker rm --force "$container" >/dev/null 2>&1; clean_up' EXIT
"$sierradb" --version >/dev/null

events() {
  awk -v lines="$lines" 'BEGIN {
    for (n = 0; n < lines; n++) {
      printf "{\"stream\":\"order-%d\",\"name\":\"OrderPlaced\",", n
      printf "\"event_id\":\"%08x-0000-4000-8000-%012x\",\"payload\":\"%0100d\"}\n", rand() * 2147483647, n, n
    }
  }'
}

# Of all its processes, in MB. The heap of ZGC is shared memory.
watch_memory() {
  while sleep 1; do
    docker exec "$container" sh -c 'cat /proc/[0-9]*/status' 2>/dev/null \
      | awk '/^Rss(Anon|Shmem)/ { sum += $2 } END { print int(sum / 1024) }' || true
  done
}

import_outside() { events | "$sierradb" import - --address "127.0.0.1:$sierra_port"; }
import_exec() { events | docker exec --interactive "$container" sierradb import -; }

row() { # what, command
  local begun=$SECONDS watcher
  watch_memory >"$work/memory" &
  watcher=$!
  pids=("$watcher")
  "${@:2}" >"$work/row.log" 2>&1 || { tail "$work/row.log" >&2 && docker logs --tail 20 "$container" >&2 && exit 1; }
  kill "$watcher"
  echo "| $1 | $((SECONDS - begun)) | $(sort -n "$work/memory" | tail -n 1) |"
}

echo "| $lines lines, docker run -m $memory | s | MB at most |"
echo "|---|---:|---:|"
for way in ${WAYS:-outside exec}; do
  docker rm --force "$container" >/dev/null 2>&1 || true
  rm -rf "$work/data"
  mkdir "$work/data"
  docker run --detach --name "$container" -m "$memory" --memory-swap "$memory" -p "127.0.0.1:$sierra_port:9090" \
    -e SIERRA_ACCESS_PROTECTED_MODE=false -v "$work/data:/app/data" "$image" >/dev/null
  await_ping "$sierra_port" $$
  row "import, $way" "import_$way"
  stored=$(redis-cli -p "$sierra_port" ECOUNT | sed -n '/^events$/{n;p}')
  [ "$stored" = "$lines" ] || { echo "$stored events are stored, not $lines" >&2 && exit 1; }
done
row verify docker exec "$container" sierradb verify
row stats docker exec "$container" sierradb stats
redis-cli -e -p "$sierra_port" PING >/dev/null
