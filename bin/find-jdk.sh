# Sets JAVA_HOME to a JDK that is new enough; for sourcing by POSIX shells.
#
# find_jdk looks in JAVA_HOME, at the java on the PATH, in the usual directories, in SDKMAN and in the user's cache.
# If there is none and the caller's $root is a source checkout, it runs bin/install-jdk. Otherwise, or with
# SIERRA_NO_DOWNLOAD=1, it prints an install command and returns 1. `find_jdk java` is content with something that runs
# programs, `find_jdk javac` wants a compiler. Versions are read from the release file, because asking java
# itself takes longer than all the rest of this.

SIERRA_JDK_VERSION=25

# Prints the major version of the Java in directory $1 if it has the program $2.
java_version() {
  [ -x "$1/bin/$2" ] && [ -r "$1/release" ] || return 0
  sed -n 's/^JAVA_VERSION="\([0-9]*\).*/\1/p' "$1/release"
}

is_new_enough() {
  jdk_version=$(java_version "$1" "$2")
  [ -n "$jdk_version" ] && [ "$jdk_version" -ge "$SIERRA_JDK_VERSION" ]
}

# Prints the JDK that the java on the PATH belongs to, through symlinks.
jdk_on_path() {
  java=$(command -v java) || return 0
  while [ -h "$java" ]; do
    target=$(readlink "$java")
    case $target in
      /*) java=$target ;;
      *) java=$(dirname "$java")/$target ;;
    esac
  done
  (CDPATH='' cd -P "$(dirname "$java")/.." 2>/dev/null && pwd -P)
}

# Sets cached_jdk to the path of the JDK that bin/install-jdk installs; empty if the user has no cache directory.
set_cached_jdk() {
  case ${XDG_CACHE_HOME:-} in
    /*) cached_jdk=$XDG_CACHE_HOME/sierradb/jdk-$SIERRA_JDK_VERSION ;;
    *) cached_jdk=${HOME:+$HOME/.cache/sierradb/jdk-$SIERRA_JDK_VERSION} ;;
  esac
}

find_installed_jdk() {
  set_cached_jdk
  for candidate in "${JAVA_HOME:-}" "$(jdk_on_path)" \
    /usr/lib/jvm/* /opt/java/* /Library/Java/JavaVirtualMachines/*/Contents/Home \
    /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home /usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
    "${HOME:-}"/Library/Java/JavaVirtualMachines/*/Contents/Home \
    "${HOME:-}"/.jdks/* "${HOME:-}"/.jdks/*/lib/jvm "${HOME:-}"/.jdks/*/Contents/Home \
    "${SDKMAN_DIR:-${HOME:-}/.sdkman}"/candidates/java/* "$cached_jdk"; do
    if [ -n "$candidate" ] && is_new_enough "$candidate" "$1"; then
      JAVA_HOME=$candidate
      export JAVA_HOME
      return 0
    fi
  done
  return 1
}

find_jdk() {
  ! find_installed_jdk "$1" || return 0
  if [ "${SIERRA_NO_DOWNLOAD:-0}" = 0 ] && [ -n "${root:-}" ] && [ -f "$root/bin/install-jdk" ]; then
    ! { sh "$root/bin/install-jdk" && find_installed_jdk "$1"; } || return 0
  fi
  echo "A JDK of version $SIERRA_JDK_VERSION or later is needed, and none was found in JAVA_HOME, on the PATH," >&2
  echo "in /usr/lib/jvm, ~/.jdks or SDKMAN. To install one, run:" >&2
  printf '\n    %s\n\n' "$(line_that_installs)" >&2
  [ "$1" != java ] || echo "For Linux, each release also has archives that include Java." >&2
  return 1
}

has_command() { command -v "$1" >/dev/null; }

# Prints the command that installs a JDK on this system.
line_that_installs() {
  jdk_version=$SIERRA_JDK_VERSION
  sudo="sudo "
  [ "$(id -u)" != 0 ] || sudo=
  for conda in micromamba mamba conda ''; do
    ! has_command "$conda" || break
  done
  if has_command apt-cache && apt-cache show "openjdk-$jdk_version-jdk-headless" >/dev/null 2>&1; then
    echo "${sudo}apt install openjdk-$jdk_version-jdk-headless"
  elif has_command dnf; then
    echo "${sudo}dnf install java-$jdk_version-openjdk-devel"
  elif has_command apk; then
    echo "${sudo}apk add openjdk$jdk_version-jdk"
  elif has_command pacman; then
    echo "${sudo}pacman -S jdk-openjdk"
  elif [ -n "$conda" ]; then
    echo "$conda create -y -p ~/.jdks/$jdk_version -c conda-forge openjdk=$jdk_version"
  elif [ "$(uname -s)" = Darwin ] && has_command brew; then
    echo "brew install openjdk"
  else
    platform=$(uname -sm | sed 's/Linux /linux\//; s/Darwin /mac\//; s/x86_64/x64/; s/arm64/aarch64/')
    echo "mkdir -p ~/.jdks && curl -fL" \
      "https://api.adoptium.net/v3/binary/latest/$jdk_version/ga/$platform/jdk/hotspot/normal/eclipse | tar -xz -C ~/.jdks"
  fi
}

# Sets JAVA_HOME to the Java in directory $1, which has come with the program. Fails with a message on a
# system that it is not made for, where the shell would only say that a file is not found.
use_own_java() {
  processor=$(sed -n 's/^OS_ARCH="\(.*\)"/\1/p' "$1/release")
  loader=/lib64/ld-linux-x86-64.so.2
  [ "$processor" = x86_64 ] || loader=/lib/ld-linux-$processor.so.1
  if [ "$(uname -sm)" != "Linux $processor" ] || [ ! -e "$loader" ]; then
    echo "sierradb: the bundled Java requires Linux with glibc on $processor; on this system, use the archive without Java" >&2
    return 1
  fi
  JAVA_HOME=$1
  export JAVA_HOME
}
