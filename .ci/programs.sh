# Installs the programs that the tests need, as root on Debian or Ubuntu, and describes the installed programs for the
# keys of the checks. Sourced in the project's root, after checks.sh.
# shellcheck shell=bash

# shellcheck source=/dev/null
. bin/find-jdk.sh
root=$PWD find_jdk javac
export CGO_CFLAGS=-O0 # the Go example compiles SQLite

programs=${XDG_CACHE_HOME:-$HOME/.cache}/sierradb/programs

# Prints the output of an installation only if it fails. A server that a package starts must not inherit the locks.
install() { # name, arguments of its function
  "install_$1" "${@:2}" >"${work:?}/install.log" 2>&1 </dev/null 8>&- 9>&- \
    || { tail "$work/install.log" && echo "cannot install $*" | tee -a "$work/install.skips"; } >&2
}

update_packages() {
  [ -f "$work/updated" ] || { apt-get update && touch "$work/updated"; }
}

install_package() { # package, a file that it installs
  compgen -G "$2" || {
    update_packages
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends "$1"
  }
}

# An installation that was interrupted, or that has other packages, starts again.
install_conda() { # directory, packages and options
  local prefix=$programs/$1
  ! grep -sqxF -- "${*:2}" "$prefix/installed" || return 0
  rm -rf "$prefix"
  micromamba create --yes --prefix "$prefix" --override-channels --channel conda-forge "${@:2}" \
    && echo "${*:2}" >"$prefix/installed"
}

install_command() { # command, packages and options of conda-forge
  has_command "$1" || { install_conda "$@" && PATH=$PATH:$programs/$1/bin; }
}

install_kafka() {
  sierra-system-tests/kafka/run install
}

# Unpacks the package, because installing it would start a server. Newer distributions package promtool separately.
install_promtool() {
  PATH=$PATH:$programs/promtool/usr/bin
  has_command promtool || (
    cd "$work" || exit
    update_packages && { apt-get download promtool || apt-get download prometheus; } \
      && dpkg -x prom*.deb promtool && mv promtool "$programs"
  )
}

# Podman replaces a Docker engine that is not running, with base images that are built on this machine.
install_containers() {
  ! docker info || return 0
  .ci/containers.sh "$work/podman" || return 1
  # shellcheck source=/dev/null
  . "$work/podman/env"
  if ! docker image exists debian:bookworm-slim || ! docker image exists eclipse-temurin:25-jdk; then
    docker/make-base-image.sh "$JAVA_HOME" "$DEBIAN_MIRROR" || return 1
  fi
  export DOCKER_HOST=unix://$work/podman/socket
  in_background podman system service --time=0 "$DOCKER_HOST" >"$work/podman/service.log" 2>&1
}

install_programs() {
  echo "== installing any missing programs"
  mkdir -p "$programs"
  exec 8>"$programs/lock" # all clones share the programs
  flock 8
  install package redis-tools /usr/bin/redis-cli
  install package jq /usr/bin/jq
  install package busybox /bin/busybox
  install package postgresql '/usr/lib/postgresql/*/bin/initdb'
  install package pgbouncer /usr/sbin/pgbouncer
  install package mariadb-server /usr/sbin/mariadbd
  install package chromium /usr/bin/chromium
  install package python3-venv '/usr/lib/python3*/ensurepip'
  install command go go-nocgo=1.27
  install command npm nodejs=26
  install command gradle --no-deps gradle
  install command duckdb duckdb-cli
  install command weed seaweedfs
  install conda mysql mysql-server
  export MYSQLD=$programs/mysql/bin/mysqld # not on the PATH, where MariaDB has programs of the same names
  install conda kubernetes etcd kubernetes-server kubernetes-client # for dev/soak, which must not change the keys
  install promtool
  install containers
  install kafka
  exec 8>&-
}

# Prints what decides the result of a check besides the project's files. A missing program prints nothing.
list_programs() {
  local path
  IFS=: read -ra path <<<"$PATH"
  find -L "${path[@]}" -maxdepth 1 -type f -printf '%f %s\n' | LC_ALL=C sort -u
  dpkg-query --show
  LC_ALL=C ls "$programs"/*/conda-meta /usr/lib/jvm sierra-system-tests/kafka/target/dependency
  # A version manager selects among several installations of these programs.
  cat "$JAVA_HOME/release"
  mvn --version | head -n 1
  python3 --version
  node --version
  go version
  docker version --format '{{.Server.Version}}'
  docker image inspect --format '{{.Id}}' debian:bookworm-slim eclipse-temurin:25-jdk
  uname -srm
  id -u
  git rev-parse --is-shallow-repository # a shallow clone lacks the earlier releases
  # Variables such as MAVEN_OPTS and PYTEST_ADDOPTS can deselect tests.
  env | grep -E '^(SIERRA_|MAVEN_|_?JAVA_|JDK_|PYTEST_|GOFLAGS|NODE_OPTIONS)' | LC_ALL=C sort
}

describe_machine() { list_programs 2>/dev/null || true; }
