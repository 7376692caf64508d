#!/usr/bin/env bash
# Whether appends, reads and starts are as fast as in another build: both servers in turns, each time on an empty directory.
# Ends with 1 if this build has less than 0.97 of the other one's rate in the median of the pairs: a machine that others use gets
# slower and faster, and the two of a pair see about the same of it.
#
#   git worktree add ../before COMMIT
#   bench/compare-builds.sh ../before/bin/sierradb
#
# Also: PAIRS, APPENDS (scales the length of every run), BENCH_DIR (the disk), SIERRADB (the
# launcher of this build), SIERRA_PORT. Needs redis-benchmark 7 and a JDK.
set -euo pipefail

. "$(dirname "$0")/lib.sh"
pairs=${PAIRS:-10}
appends=${APPENDS:-20000}
least=0.97
payload=$(printf '%0128d' 0)

append() { # pipelined requests, number of appends
  measure "$sierra_port" -c 50 -P "$1" -n "$2" -r 1000 \
    EAPPEND 'stream-__rand_int__' UserCreated PAYLOAD "$payload" | cut -d ' ' -f 1
}

scan() { # events of a page, number of pages
  measure "$sierra_port" -c 50 -n "$2" -r 1000 ESCAN 'stream-__rand_int__' - + COUNT "$1" | cut -d ' ' -f 1
}

# Prints starts a minute.
start() { # directory
  local begin=$EPOCHREALTIME
  launch "$1"
  until redis-cli -p "$sierra_port" PING >/dev/null 2>&1; do kill -0 "$server" && sleep 0.01 || exit 1; done
  awk -v begin="$begin" -v end="$EPOCHREALTIME" 'BEGIN { print 60 / (end - begin) }'
}

run() { # name of the build, launcher
  local store=$work/$1-$pair
  sierradb=$2
  mkdir "$store"
  serve "$store"
  append 16 $((appends * 25)) >/dev/null # what of it the JVM has not compiled by then is little
  append 1 $((appends * 4)) >/dev/null # single appends take other branches, so the JVM compiles again
  append 1 $((appends * 3)) >>"$work/$1-P1"
  append 16 $((appends * 8)) >>"$work/$1-P16"
  scan 10 $((appends * 4)) >/dev/null
  scan 10 $((appends * 2)) >>"$work/$1-scan"
  stop
  start "$store" >>"$work/$1-start"
  stop
  rm -rf "$store"
}

[ $# = 1 ] || { sed -n '2,10s/^# \{0,1\}//p' "$0" >&2 && exit 2; }
require redis-benchmark redis-cli awk
before=$(cd "$(dirname "$1")" && pwd -P)/$(basename "$1")
now=$sierradb
make_work_directory
"$before" --version >"$work/before.log"
"$now" --version >"$work/version.log"

for pair in $(seq "$pairs"); do
  if [ $((pair % 2)) = 0 ]; then # neither always comes first
    run before "$before"
    run now "$now"
  else
    run now "$now"
    run before "$before"
  fi
  echo "pair $pair/$pairs: P=1 $(tail -qn 1 "$work"/{before,now}-P1 | paste -sd' '), P=16 $(tail -qn 1 "$work"/{before,now}-P16 | paste -sd' ')" >&2
done

describe_machine
echo
echo "| 50 connections | before | now | now / before |"
echo "|---|---:|---:|---:|"
slow=0
for row in "P1 appends/s" "P16 appends/s, 16 under way each" "scan pages of 10 events/s" "start starts a minute"; do
  old=$(median <"$work/before-${row%% *}")
  new=$(median <"$work/now-${row%% *}")
  ratio=$(paste "$work"/{before,now}-"${row%% *}" | awk '{ print $2 / $1 }' | median)
  awk -v title="${row#* }" -v o="$old" -v n="$new" -v ratio="$ratio" -v least="$least" 'BEGIN {
    printf "| %s | %.0f | %.0f | %.2f |\n", title, o, n, ratio
    exit ratio < least }' || slow=1
done
exit $slow
