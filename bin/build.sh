# Builds the project, and tells what it is doing; for sourcing by the POSIX shell scripts in this
# directory.
#
# build PROGRAM ROOT ARGUMENTS... runs Maven in the directory ROOT for PROGRAM. Standard error gets a line
# for each step and whatever goes wrong. Fails if Maven does.

build() {
  program=$1
  project=$2
  shift 2
  echo "$program: building, which takes a minute or more; missing libraries are downloaded" >&2
  # A pipe has the status of its last command, so a failure is told beside it.
  failure=$(
    {
      {
        (
          CDPATH='' cd "$project"
          steps=org.slf4j.simpleLogger.log.org.apache.maven.cli
          MAVEN_OPTS="-D$steps.event=info -D$steps.transfer=info ${MAVEN_OPTS:-}"
          export MAVEN_OPTS
          ./mvnw "$@"
        ) 2>&1 || echo failed >&3
      } | show_steps >&2
    } 3>&1
  )
  [ -z "$failure" ]
}

# Makes a line of progress of what Maven logs at the start of a module's compilation and for many
# downloads. Anything else that is not mere information is passed on.
show_steps() {
  module=
  downloads=0
  while IFS= read -r line; do
    case $line in
      "[INFO] Building "*"["*/*"]")
        line=${line#"[INFO] Building "}
        module="[${line##*"["} ${line%%"  "*}"
        ;;
      "[INFO] --- "*":compile "*) echo "  $module" ;;
      "[INFO] Downloaded "*)
        downloads=$((downloads + 1))
        [ $((downloads % 20)) -ne 0 ] || echo "  $downloads files downloaded"
        ;;
      "[INFO]"*) ;;
      *) printf '%s\n' "$line" ;;
    esac
  done
}
