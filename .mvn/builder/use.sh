# shellcheck shell=sh
# Sourced by mvnw, which sets $root and $JAVA_HOME.

# run_maven MAVEN_HOME PROGRAM ARGUMENTS... replaces the shell with Maven. The goal `verify` runs with
# OverlappingBuilder, so that no module waits for the tests of another.
run_maven() {
  maven_home=$1
  program=$2
  shift 2
  if wants_overlapping_builder "$@"; then
    if compile_builder; then
      set -- "-Dmaven.ext.class.path=$builder" --builder overlapping -Dtests.afterPackage "$@"
      # BuildReporter replaces Surefire's result lines, which do not name the module.
      MAVEN_OPTS="-Dorg.slf4j.simpleLogger.log.org.apache.maven.plugin.surefire=error $MAVEN_OPTS"
    else
      echo "mvnw: .mvn/builder does not compile for this Maven, so modules wait for each other's tests" >&2
    fi
  fi
  exec "$program" "$@"
}

# Not with `clean`, which deletes the compiled builder, with goals that publish artifacts, or if the
# caller chooses a builder or a number of threads.
wants_overlapping_builder() {
  case " $* " in
    *" clean "* | *" install "* | *" deploy "* | *" -b"* | *" --builder"* | *maven.ext.class.path*) return 1 ;;
    *" -T"* | *" --threads"*) return 1 ;;
    *" verify "*) return 0 ;;
    *) return 1 ;;
  esac
}

compile_builder() {
  sources=${root:?}/.mvn/builder
  builder=$root/target/builder/$({ cat "$sources"/*.java && echo "$maven_home"; } | cksum | cut -d ' ' -f 1)
  [ ! -f "$builder/META-INF/sisu/javax.inject.Named" ] || return 0
  mkdir -p "$builder/META-INF/sisu" || return 1
  # Maven's dependency injection may not read the newest class files.
  "$JAVA_HOME/bin/javac" --release 11 -proc:none -cp "$maven_home/lib/*" -d "$builder" "$sources"/*.java \
    2>"$builder/javac.log" || return 1
  printf 'io.sierra.build.%s\n' BuildReporter OverlappingBuilder >"$builder/META-INF/sisu/javax.inject.Named"
}
