# What jvm.options cannot say because it depends on the user's environment; for sourcing by POSIX shells.

# Has the JVM read and write names in UTF-8: arguments, variables, paths and output. It takes their
# encoding from the locale and from nothing else, and cron, ssh and systemd often leave that at ASCII.
use_utf8_locale() {
  if ! command -v locale >/dev/null; then
    LC_ALL=C.UTF-8 # musl has no such command, and takes this name always
    export LC_ALL
    return
  fi
  [ "$(locale charmap 2>/dev/null)" != UTF-8 ] || return 0
  for name in C.UTF-8 en_US.UTF-8 $(locale -a 2>/dev/null | grep -i 'utf-*8$'); do
    if [ "$(LC_ALL=$name locale charmap 2>/dev/null)" = UTF-8 ]; then
      LC_ALL=$name
      export LC_ALL
      return
    fi
  done
}

# `replaced_collector G1` prints the flag that takes -XX:+UseG1GC back if the user chooses another
# collector: the JVM does not start with two.
replaced_collector() {
  for collector in Serial Parallel G1 Z Shenandoah Epsilon; do
    [ "$collector" != "$1" ] || continue
    case "${SIERRA_JAVA_OPTS:-} ${JDK_JAVA_OPTIONS:-} ${JAVA_TOOL_OPTIONS:-}" in
      *"-XX:+Use${collector}GC"*)
        echo "-XX:-Use$1GC"
        return
        ;;
    esac
  done
}

# Keeps the C library from translating its errors. The JVM exposes no error codes, so the server recognizes a full
# disk and a lack of file descriptors by their English messages. LANGUAGE takes precedence over LC_ALL.
use_english_system_errors() {
  LANGUAGE=C
  export LANGUAGE
}

# Repeats the user's flags for logging to the console, because the JVM reads these two variables before jvm.options
# resets that logging. The log goes to standard error, so that it cannot corrupt an export. Log files are not affected.
console_log_flags() {
  for flag in ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}; do
    case $flag in
      *[\"\']*) flag=$(printf %s "$flag" | tr -d "\"'") ;;
    esac
    case $flag in
      -Xlog:disable) echo -Xlog:all=off:stderr ;;
      -Xlog:async*) ;;
      -Xlog | -Xlog:*) echo "$flag" | awk -F : -v OFS=: '$3 == "" || $3 ~ /^std(out|err)$/ { $3 = "stderr"; print }' ;;
      -verbose:gc) echo -Xlog:gc:stderr ;;
      -verbose | -verbose:class) echo -Xlog:class+load,class+unload:stderr ;;
    esac
  done
}
