#!/bin/sh
# Counts all events by name, with EFEED through redis-cli 7 or later, and jq.
# The counts and the token are in one file, so the process can be killed and restarted at any time.
#
#   ./count-events.sh counts.json [port]
set -eu
file=$1
port=${2:-9090}

# Retries until the server returns a page, and sets $page. Exits on DIVERGED, which no retry can fix.
next_page() { # token
  while :; do
    page=$(redis-cli -p "$port" EFEED AFTER "$1" BLOCK 1000 FORMAT JSON 2>&1) || true
    case $page in
      '{'*) return ;;
      *DIVERGED*) echo "$page" >&2 && exit 1 ;;
      *) echo "retrying: $page" >&2 && sleep 1 ;;
    esac
  done
}

state='{"token":"","counts":{}}'
[ ! -f "$file" ] || state=$(cat "$file")
while :; do
  token=$(printf '%s' "$state" | jq -r .token)
  next_page "$token"
  state=$(printf '%s' "$state" "$page" | jq -c 'input as $page | .token = $page.token
    | reduce $page.events[].event_name as $name (.; .counts[$name] += 1)')
  printf '%s\n' "$state" >"$file.new"
  mv "$file.new" "$file" # stores the counts and the token atomically
done
