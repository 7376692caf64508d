#!/usr/bin/env bash
# How fast the Kafka connector catches up, against a plain producer that sends the same records from memory.
# The worker has 256 MB of heap. Each argument is a producer setting for both.
#
#   bench/kafka.sh
#   EXACTLY_ONCE=disabled bench/kafka.sh batch.size=262144
#
# Also: EVENTS, ROUNDS, PLUGIN (the archive), BENCH_DIR (the disk), SIERRADB (the launcher), SIERRA_PORT; Kafka uses the
# next three ports. Needs redis-benchmark 7, unzip and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
. "$root/bin/find-jdk.sh"
kafka=$root/sierra-system-tests/kafka
kafka_port=$((sierra_port + 1))
kafka_pids=()

start_kafka() { # broker or worker, settings
  "$kafka/run" "$1" "$work" "$kafka_port" "${@:2}" >"$work/$1.log" 2>&1 &
  kafka_pids+=("$!")
}

# A graceful stop of the worker hangs if an interrupt has already stopped the broker.
kill_kafka() {
  { kill -KILL "${kafka_pids[@]}" && wait "${kafka_pids[@]}"; } 2>/dev/null || true
}

require redis-benchmark redis-cli unzip
find_jdk javac
make_work_directory
"$kafka/run" install >&2
[ -n "${PLUGIN:-}" ] || "$root/mvnw" -q -f "$root/pom.xml" -Dquick -pl sierra-kafka-connect package >&2
unzip -q "${PLUGIN:-$root/sierra-kafka-connect/target/unchecked/*.zip}" -d "$work/plugins"

start_sierradb
events=$((${EVENTS:-1000000} / 20 * 20)) # whole pipelines
measure "$sierra_port" -c 50 -P 20 -n "$events" -r 10000 \
  EAPPEND order-__rand_int__ OrderPlaced PAYLOAD "$(printf '%0128d' 0)" METADATA '{"user":"__rand_int__"}' >/dev/null
trap 'kill_kafka; clean_up' EXIT
start_kafka broker
start_kafka worker "exactly.once.source.support=${EXACTLY_ONCE:-enabled}"

describe_machine
"$JAVA_HOME/bin/java" -Xms2g -Xmx2g -XX:+UseSerialGC -Dorg.slf4j.simpleLogger.defaultLogLevel=error \
  -cp "$kafka/target/dependency/*" "$root/bench/KafkaCatchUp.java" \
  "$sierra_port" "$kafka_port" "$events" "${ROUNDS:-3}" "$@" || { tail -n 30 "$work/worker.log" >&2 && exit 1; }
