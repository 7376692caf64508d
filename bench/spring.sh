#!/usr/bin/env bash
# What Spring Boot's starter adds to the start of an application with the libraries of examples/spring, and how fast
# a @Projection with JPA is beside intoSql with plain SQL.
#
#   ./mvnw -Dquick install && bench/spring.sh
#   STARTS=3 ROUNDS=1 bench/spring.sh
#
# Also: BENCH_DIR (the disk), SIERRADB (the launcher), SIERRA_PORT, POSTGRES_PORT. Needs redis-cli, a JDK and
# PostgreSQL.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
. "$root/bin/find-jdk.sh"

require redis-cli
find_jdk javac
make_work_directory
chmod 711 "$work" # PostgreSQL runs as another user than root
"$root/mvnw" -q -f "$root/examples/spring/pom.xml" dependency:build-classpath -DincludeScope=runtime \
  "-Dmdep.outputFile=$work/libraries" >"$work/maven.log"
"$JAVA_HOME/bin/javac" -parameters -proc:none -cp "$(cat "$work/libraries")" -d "$work/classes" "$root/bench/Spring.java"
start_sierradb
database=$("$root/bin/test-postgres" start "$work/postgres" "${POSTGRES_PORT:-15432}")
trap '"$root/bin/test-postgres" stop "$work/postgres"; clean_up' EXIT

application() {
  "$JAVA_HOME/bin/java" -cp "$work/classes:$(cat "$work/libraries")" bench.Spring "$@" \
    "--sierra.nodes=127.0.0.1:$sierra_port" "--spring.datasource.url=$database" --spring.jpa.hibernate.ddl-auto=update \
    --spring.jpa.properties.hibernate.jdbc.batch_size=500 --server.address=127.0.0.1 --server.port=0 \
    --logging.level.root=error --spring.main.banner-mode=off
}

application start >/dev/null # makes the tables
for _ in $(seq "${STARTS:-9}"); do
  without=$(application start --spring.autoconfigure.exclude=io.sierra.spring.SierraAutoConfiguration)
  with=$(application start)
  echo "start without the starter $without ms, with it $with: $((with - without))"
done
application project "${ROUNDS:-5}" --spring.profiles.active=project
