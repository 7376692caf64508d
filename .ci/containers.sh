#!/bin/sh
# Makes containers run on a Debian 12 machine that has no Docker engine and reaches no image
# registry, only Debian's packages and Maven's: podman takes docker's place. For CI and developers, as root:
#
#   containers.sh DIRECTORY            installs podman, and writes DIRECTORY/env and DIRECTORY/bin/docker
#   . DIRECTORY/env                    after that `docker build`, `docker run`, `docker logs`, … are podman's
#
# then, in a clone of the project:
#
#   docker image exists debian:bookworm-slim && docker image exists eclipse-temurin:25-jdk \
#     || docker/make-base-image.sh JDK_DIRECTORY "$DEBIAN_MIRROR"
#   docker build -f docker/Dockerfile -t sierradb .
#   mkdir -p data     # docker makes it by itself, podman does not
#   docker run -d -p 127.0.0.1:9090:9090 -v ./data:/app/data -e SIERRA_ACCESS_PROTECTED_MODE=false sierradb
#
# Testcontainers (the process goes on until it is ended by its id):
#
#   podman system service --time=0 "$DOCKER_HOST" & service=$!
#   ./mvnw …
#   kill "$service"
#
# Ports of its own, if other programs of the machine use 9090: the same commands within a network namespace,
#
#   ip netns add sierra && nsenter --net=/run/netns/sierra ip link set lo up
#   nsenter --net=/run/netns/sierra docker run …
set -eu
unset CDPATH

[ $# = 1 ] || { echo "usage: $0 DIRECTORY" >&2; exit 2; }
mkdir -p "$1/bin"
directory=$(cd "$1" && pwd)

# runc and not crun, which refuses a machine with both versions of cgroups. netavark, aardvark-dns and iptables are
# for networks and published ports; debootstrap for docker/make-base-image.sh.
command -v podman >/dev/null && command -v runc >/dev/null && command -v debootstrap >/dev/null || {
  apt-get update
  DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
    podman runc netavark aardvark-dns iptables iproute2 debootstrap curl
} >"$directory/install.log" 2>&1 || { tail "$directory/install.log" >&2; exit 1; }

# podman asks for more open files and processes than this shell may have, and starts nothing where it may not raise
# them. So a container gets what the shell has; of processes 32768 at most, which podman lowers its own limit to.
files=$(ulimit -Hn)
[ "$files" != unlimited ] && [ "$files" -le 1048576 ] || files=1048576
processes=$(sh -c 'ulimit -Hu' 2>/dev/null || sed -n 's/^Max processes *[^ ]* *\([^ ]*\).*/\1/p' /proc/self/limits)
[ "$processes" != unlimited ] && [ "$processes" -le 32768 ] || processes=32768
cat >"$directory/containers.conf" <<END
[containers]
default_ulimits = ["nofile=$files:$files", "nproc=$processes:$processes"]
[engine]
runtime = "runc"
END

printf '#!/bin/sh\nexec podman "$@"\n' >"$directory/bin/docker"
chmod 755 "$directory/bin/docker"

# BUILDAH_FORMAT: images of the other format have no health check. The mirror is the one that apt uses here.
cat >"$directory/env" <<END
export CONTAINERS_CONF=$directory/containers.conf
export PATH=$directory/bin:\$PATH
export BUILDAH_FORMAT=docker
export DOCKER_HOST=unix:///run/podman/podman.sock
export TESTCONTAINERS_RYUK_DISABLED=true
export DEBIAN_MIRROR=\$(apt-get indextargets --format '\$(SITE)' 'Created-By: Packages' 'Origin: Debian' | head -n 1)
END

mkdir -p /run/podman
. "$directory/env"
# Without a registry there may be no image yet, so a container of nothing but a shell is tried.
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir "$root/bin"
for file in $(ldd /bin/sh | grep -o '/[^ ]*') /bin/sh; do
  mkdir -p "$root$(dirname "$file")"
  cp -L "$file" "$root$file"
done
tar -C "$root" -c . | podman import - localhost/containers-probe:latest >/dev/null 2>&1
podman run --rm --network=none localhost/containers-probe:latest /bin/sh -c 'echo "containers run"'
podman rmi localhost/containers-probe:latest >/dev/null
