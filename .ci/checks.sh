# Runs named checks, and skips each check that has passed with the same inputs. .ci/run and dev/soak source this file in
# the project's root, and define describe_machine.
# shellcheck shell=bash

. .ci/records.sh

checks=()
selected=()
declare -A command_of inputs_of
ignores_records=
fails_on_skip=
logs=$PWD/target/checks
# Holds the files NAME.started, NAME.result and NAME.skips, and the temporary files of the checks.
work=$(mktemp -d)
process_groups=()

# Waits up to ten seconds for each group, because the exit handlers of its processes may still use $work.
stop_process_groups() {
  local group
  for group in "${process_groups[@]}"; do
    kill -- "-$group" 2>/dev/null || true
  done
  for group in "${process_groups[@]}"; do
    for _ in {1..100}; do
      kill -0 -- "-$group" 2>/dev/null || break
      sleep 0.1
    done
  done
}
trap 'stop_process_groups; rm -rf "$work"' EXIT

# Starts a command in a process group of its own, which ends with the script. Sets $!.
in_background() { # command
  set -m
  "$@" </dev/null 9>&- &
  set +m
  process_groups+=($!)
}

# Defines a check. The command and the inputs are split at spaces. A check without inputs always runs.
check() { # name, command, input files and folders
  checks+=("$1")
  command_of[$1]=$2
  inputs_of[$1]=${*:3}
  claim "${@:3}"
}

reject() { echo "$0: $*" >&2 && exit 2; }

print_help() { sed -n '2,/^[^#]/s/^# \{0,1\}//p' "${script:?}"; }

# Two runs in one clone would share logs and build directories. File descriptor 9 holds the lock.
lock_clone() {
  [ -e .git ] || reject "the checks need a git clone of the project"
  mkdir -p "$logs"
  exec 9>"$logs/lock"
  flock --nonblock 9 || reject "another run is using this clone; wait until it ends, or use a second clone"
}

read_arguments() {
  local argument
  for argument; do
    case $argument in
      --all) ignores_records=yes ;;
      --fail-on-skip) fails_on_skip=yes ;;
      --list) printf '%s\n' "${checks[@]}" && exit 0 ;;
      -h | --help) print_help && exit 0 ;;
      '' | -*) reject "unknown option '$argument'; --help lists the options" ;;
      *)
        [ -n "${command_of[$argument]:-}" ] || reject "unknown name '$argument'; expected one of: ${checks[*]}"
        selected+=("$argument")
        ;;
    esac
  done
  ((${#selected[@]})) || selected=("${checks[@]}")
}

is_selected() { [[ " ${selected[*]} " = *" $1 "* ]]; }

# A check may run more than once, so results accumulate.
report() { # check, result
  echo "$2" >>"$work/$1.result"
  printf '== [%d:%02d] %s: %s\n' $((SECONDS / 60)) $((SECONDS % 60)) "$1" "$2"
}

# Runs the command of a check, and sets status. The output goes through a file, because a process that the command
# leaves behind would keep a pipe open.
execute() { # check
  local words process TIMEFORMAT='%0R s (CPU: %0U s user, %0S s system)'
  read -ra words <<<"${command_of[$1]}"
  : >"$logs/$1.log"
  { time "${words[@]}" >>"$logs/$1.log" 2>&1; } 2>"$work/$1.time" &
  process=$!
  tail --lines=+1 --follow --sleep-interval=0.1 "--pid=$process" "$logs/$1.log" | sed --unbuffered "s/^/$1 | /"
  status=0
  wait "$process" || status=$?
  LC_ALL=C sed -n 's/.*SKIPPED: //p' "$logs/$1.log" >>"$work/$1.skips"
}

# Do not call this function in a condition: bash would then ignore the failures within a check's function.
run_check() { # check
  local inputs key='' times record status
  read -ra inputs <<<"${inputs_of[$1]}"
  if ((${#inputs[@]})); then
    times=$(change_times_of "${inputs[@]}")
    key=$(key_of "${inputs[@]}")
    record=$(record_of "$1" "$key")
    if [ -f "$record" ] && [ -z "$ignores_records" ]; then
      cp "$record" "$work/$1.skips"
      report "$1" "passed earlier with the same inputs, not run again"
      return
    fi
    rm -f "$record" # an earlier pass must not hide a failure
  fi

  echo "== $1: ${command_of[$1]}"
  execute "$1"
  if [ "$status" != 0 ]; then
    report "$1" "FAILED with exit code $status; the output is in ${logs#"$PWD"/}/$1.log"
  elif [ -n "$key" ] && [ "$(change_times_of "${inputs[@]}")" != "$times" ]; then
    report "$1" "passed in $(<"$work/$1.time"), but is not recorded, because its inputs changed while it ran"
  else
    [ -z "$key" ] || write_record "$record" "$work/$1.skips"
    report "$1" "passed in $(<"$work/$1.time")"
  fi
}

# A check that two queues name runs in the queue that reaches it first.
run_in_turn() { # checks
  local name
  for name; do
    if is_selected "$name" && mkdir "$work/$name.started" 2>/dev/null; then
      run_check "$name"
    fi
  done
}

has_passed() { grep -qs ^passed "$work/$1.result"; }

has_failed() { grep -qs ^FAILED "$work/$1.result"; }

list_skips() {
  local name
  for name in install "${checks[@]}"; do
    [ ! -f "$work/$name.skips" ] || sort -u "$work/$name.skips" | sed "s/^/$name: /"
  done
}

# Prints the first failed tests and Maven errors, or else the end of the output.
show_failure() { # check
  local log=$logs/$1.log
  printf '\n== Failure of %s\n' "$1"
  grep --text --extended-regexp --max-count=4 --after-context=8 '^(FAILED:|\[ERROR\]) .' "$log" || tail --lines=30 "$log"
}

# Repeats the failures, because a CI service may keep only the end of a long run's output.
show_failures() {
  local name
  for name in "${checks[@]}"; do
    if has_failed "$name"; then
      show_failure "$name" | cut -c 1-300
    fi
  done
}

# Prints the skips, the failures and the results, and fails unless every selected check has a result and none has failed.
summarize() {
  local name skips passed=0 failed=()
  skips=$(list_skips)
  printf '\n== Skipped\n%s\n' "${skips:-nothing}"
  show_failures
  printf '\n== Results after %d s\n' "$SECONDS"
  for name in "${checks[@]}"; do
    is_selected "$name" || continue
    [ -f "$work/$name.result" ] || echo "FAILED to run" >"$work/$name.result"
    printf '%-26s %s\n' "$name" "$(tail -n 1 "$work/$name.result")"
    if has_failed "$name"; then
      failed+=("$name")
    elif has_passed "$name"; then
      passed=$((passed + 1))
    fi
  done
  echo "checks: $passed passed, ${#failed[@]} failed"

  if ((${#failed[@]})); then
    echo "To repeat only the failures, run: $0 ${failed[*]}"
    return 1
  fi
  # No machine can run a case that does not apply, such as a test of PostgreSQL's locks on H2.
  if [ -n "$fails_on_skip" ] && [ -n "$skips" ] && grep -aqv '[:#] not applicable' <<<"$skips"; then
    echo "FAILED: tests were skipped, and --fail-on-skip is set"
    return 1
  fi
}
