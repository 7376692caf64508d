#!/usr/bin/env bash
# Tries the commands for streams with tests that others have written for Redis, and beside Redis itself. The parts that
# are named, or all; docs/reference/redis-compatibility.md describes them.
#
#   replies    the commands of commands.txt, here and on Redis 8.8 (REDIS_SERVER is its program)
#   redis-py   its tests of streams, as they are
#   watermill  the tests of watermill-redisstream, with our port in place of 6379
#
#   dev/compat/run.sh replies
#
# Also: BENCH_DIR, SIERRADB (the launcher), SIERRA_PORT (the proxy takes the next one), REDIS_PORT. Needs redis-cli,
# Python 3 and Go; fetches the tests.
set -euo pipefail
unset CDPATH

. "$(dirname "$0")/../../bench/lib.sh"
compat=$root/dev/compat
proxy_port=$((sierra_port + 1))

replies() {
  refuse_used_port "$redis_port"
  "${REDIS_SERVER:-redis-server}" --port "$redis_port" --bind 127.0.0.1 --save "" >"$work/redis.log" 2>&1 &
  pids+=($!)
  await_ping "$redis_port" $!
  python3 "$compat/compare_replies.py" "$compat/commands.txt" "$redis_port" "$sierra_port"
}

redis-py() (
  url=redis://127.0.0.1:$proxy_port
  python3 -m venv venv
  venv/bin/pip install -q pytest pytest-asyncio pytest-timeout packaging pybreaker
  venv/bin/pip download -q --no-deps --no-binary redis redis==8.2.1
  tar -xf redis-8.2.1.tar.gz
  cd redis-8.2.1
  ../venv/bin/python -m pytest -q --tb=line --timeout 60 tests/test_commands.py -k test_x \
    --redis-url "$url/0" --redis-mod-url "$url"
)

# Without the proxy: its tests take new streams.
watermill() (
  module=github.com/ThreeDotsLabs/watermill-redisstream@v1.4.5
  cp -R "$(go mod download -json $module | sed -n 's/.*"Dir": "\(.*\)".*/\1/p')" watermill
  chmod -R u+w watermill
  cd watermill/pkg/redisstream
  sed -i "s/127.0.0.1:6379/127.0.0.1:$sierra_port/" pubsub_test.go
  go test -short -v . 2>&1 | grep -E '^ *--- |^(ok|FAIL|panic)'
)

parts=${*:-replies redis-py watermill}
for part in $parts; do
  case $part in
    replies | redis-py | watermill) ;;
    *) echo "there is no part $part: expected replies, redis-py or watermill" >&2 && exit 2 ;;
  esac
done
require redis-cli python3
make_work_directory
start_sierradb
refuse_used_port "$proxy_port"
python3 "$compat/proxy.py" "$proxy_port" "$sierra_port" >"$work/proxy.log" 2>&1 &
pids+=($!)
await_ping "$proxy_port" $!
for part in $parts; do
  echo "== $part"
  "$part" || true # some tests cannot pass here: the manual lists them
done
