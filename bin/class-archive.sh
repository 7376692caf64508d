# Keeps the server's classes ready to be mapped, which halves the time that a start takes; for sourcing
# by POSIX shells.
#
# Nearly all of a start is loading classes. -XX:LogClassLoadingCauseFor=NAME -Xlog:class+load+cause says
# who loads one.
#
# make_class_archive JAVA OPTIONS_FILE JAR ARCHIVE runs io.sierra.server.cli.CdsTrainingRun in a directory
# that it deletes, and writes what classes that has loaded. Without the archive, or with one of another
# jar, everything works as well, only slower to start: so a failure here is none.
# A caller that does not wait for the result sets archive_priority=nice.

make_class_archive() {
  training=$(mktemp -d) || return 0
  # Without the user's flags, since another collector would keep it from being made. ErrorFile: a JVM
  # that crashes would leave its report where the caller stands. Of one that did not end in order the
  # archive may not be whole. The heap is small, since a server may be starting beside it.
  if JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' ${archive_priority:-} "$1" "@$2" -Xms32m -Xmx96m \
    "-XX:ArchiveClassesAtExit=$4.$$" "-XX:ErrorFile=$training/error" -Xlog:disable \
    -cp "$3" io.sierra.server.cli.CdsTrainingRun "$training/db" >"$training/log" 2>&1 && [ -f "$4.$$" ]; then
    mv "$4.$$" "$4"
  fi
  rm -f "$4.$$"
  rm -rf "$training"
}

# is_class_archive_current JAR ARCHIVE succeeds if the archive exists, and neither the jar nor a library is newer.
is_class_archive_current() {
  [ -f "$2" ] && [ -z "$(find "$1" "${1%/*}/lib" -name '*.jar' -newer "$2" 2>/dev/null | head -n 1)" ]
}

# make_base_archive JAVA_HOME writes the archive of the JVM's own classes, on which the other one builds. The
# Java in a release comes without it, since it is never the same twice.
make_base_archive() {
  base=$1/lib/server/classes_coh.jsa
  [ ! -f "$base" ] || return 0
  if JAVA_TOOL_OPTIONS='' JDK_JAVA_OPTIONS='' ${archive_priority:-} "$1/bin/java" -Xshare:dump "-XX:SharedArchiveFile=$base.$$" \
    -Xmx128m -XX:+UseCompactObjectHeaders; then
    mv "$base.$$" "$base"
  fi
  rm -f "$base.$$"
}
