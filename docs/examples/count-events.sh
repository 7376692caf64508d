#!/bin/sh
# Counts all events by name, with EFEED through redis-cli 7 or later, jq and flock.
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

load() {
  if [ -f "$file" ]; then cat "$file"; else echo '{"token":"","counts":{}}'; fi
}

while :; do
  state=$(load)
  token=$(printf '%s' "$state" | jq -r .token)
  next_page "$token"
  state=$(printf '%s' "$state" "$page" | jq -c 'input as $page | .token = $page.token
    | reduce $page.events[].event_name as $name (.; .counts[$name] += 1)')
  {
    flock 9
    # Discards the page if another process has advanced the token.
    if [ "$(load | jq -r .token)" = "$token" ]; then
      printf '%s\n' "$state" >"$file.new"
      mv "$file.new" "$file" # stores the counts and the token atomically
    fi
  } 9>"$file.lock"
done
