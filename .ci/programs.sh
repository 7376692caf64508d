# Installs the programs that the tests need, as root on Debian or Ubuntu, and records the checks that are skipped for
# lack of a program. .ci/run and bin/soak source this file in the project's root, and get the directory $tools. At their
# exit, the directory is removed and their background jobs are ended.
# shellcheck shell=bash

# shellcheck source=/dev/null
. bin/find-jdk.sh
root=$PWD find_jdk javac
export CGO_CFLAGS=-O0 # the Go example compiles SQLite

tools=$(mktemp -d)
: >"$tools/checks.log"

clean_up() {
  local job
  for job in $(jobs -p); do
    kill -- "-$job" 2>/dev/null || true
  done
  rm -rf "$tools"
}
trap clean_up EXIT

# Starts a command in a process group of its own, which clean_up ends as a whole. Sets $!.
in_background() { # name of the log, command
  set -m
  "${@:2}" </dev/null >"$tools/$1.log" 2>&1 &
  set +m
}

# Keeps the output of a command for list_skipped.
logged() { "$@" 2>&1 | tee -a "$tools/checks.log"; }

list_skipped() { sed -n 's/.*SKIPPED: //p' "$tools/checks.log" | sort -u; }

# Prints the output of an installation only if it fails.
install() { # name, arguments of its function
  "install_$1" "${@:2}" >"$tools/$1.log" 2>&1 </dev/null \
    || { tail "$tools/$1.log" && logged echo "SKIPPED: cannot install $*"; } >&2
}

update_packages() {
  [ -f "$tools/updated" ] || { apt-get update && touch "$tools/updated"; }
}

install_package() { # package, a file that it installs
  compgen -G "$2" || {
    update_packages
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$1"
  }
}

install_go() {
  has_command go || micromamba create --yes --prefix "$tools/go" --channel conda-forge go-nocgo
}

install_node() {
  has_command npm || micromamba create --yes --prefix "$tools/node" --channel conda-forge nodejs
}

# The TypeScript client's read models and examples need a later Node.js than the rest of the client.
install_recent_node() {
  node -e 'require("node:sqlite"); assert(process.features.typescript)' \
    || micromamba create --yes --prefix "$tools/recent-node" --override-channels --channel conda-forge nodejs=22
}

install_gradle() {
  has_command gradle || micromamba create --yes --prefix "$tools/gradle" --channel conda-forge --no-deps gradle
}

install_duckdb() {
  has_command duckdb || micromamba create --yes --prefix "$tools/duckdb" --channel conda-forge duckdb-cli
}

install_seaweedfs() {
  has_command weed || micromamba create --yes --prefix "$tools/seaweedfs" --channel conda-forge seaweedfs
}

install_kafka() {
  sierra-system-tests/kafka/run install
}

install_mysql() {
  micromamba create --yes --prefix "$tools/mysql" --channel conda-forge mysql-server
}

# Unpacks the package, because installing it would start a server. Newer distributions package promtool separately.
install_promtool() {
  has_command promtool || (
    cd "$tools" || exit
    update_packages && { apt-get download promtool || apt-get download prometheus; } && dpkg -x prom*.deb promtool
  )
}

# Podman replaces a Docker engine that is not running, with base images that are built on this machine.
install_containers() {
  ! docker info || return 0
  .ci/containers.sh "$tools/podman" || return 1
  (
    # shellcheck source=/dev/null
    . "$tools/podman/env"
    docker image exists debian:bookworm-slim && docker image exists eclipse-temurin:25-jdk \
      || docker/make-base-image.sh "$JAVA_HOME" "$DEBIAN_MIRROR"
  ) && touch "$tools/podman/ready"
}

install_for_verify() {
  install package redis-tools /usr/bin/redis-cli
  install package jq /usr/bin/jq
  install package busybox /bin/busybox
  install go
  install node
  PATH=$PATH:$tools/go/bin:$tools/node/bin
}

# May run in the background. Call use_installed_programs afterwards.
install_for_system_tests() {
  install package postgresql '/usr/lib/postgresql/*/bin/initdb'
  install package pgbouncer /usr/sbin/pgbouncer
  install package mariadb-server /usr/sbin/mariadbd
  install package chromium /usr/bin/chromium
  install package python3-venv '/usr/lib/python3*/ensurepip'
  install recent_node
  install gradle
  install duckdb
  install seaweedfs
  install mysql
  install promtool
  install containers
}

use_installed_programs() {
  PATH=$PATH:$tools/gradle/bin:$tools/duckdb/bin:$tools/seaweedfs/bin:$tools/promtool/usr/bin
  export MYSQLD=$tools/mysql/bin/mysqld # not on the PATH, where MariaDB has programs of the same names
  [ ! -x "$tools/recent-node/bin/node" ] || export RECENT_NODE=$tools/recent-node/bin/node
  if [ -f "$tools/podman/ready" ]; then
    # shellcheck source=/dev/null
    . "$tools/podman/env"
    in_background podman podman system service --time=0 "$DOCKER_HOST"
  fi
  install kafka # uses Maven, so it must not run during the tests
}
