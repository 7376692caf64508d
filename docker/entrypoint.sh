#!/bin/sh
# Runs SierraDB in a container: the server as its one process and, by the name of sierradb, commands of
# `docker exec`. Arguments are those of sierradb: flags of the server, or a subcommand. Defaults come from
# the image's environment, so flags add to them and win.
#
# As root it gives the data directory to the user sierradb, if it is root's, and goes on without any
# privileges as the user who owns it. So a bind mount works whoever made its directory, and files that
# belong to somebody stay his. With `docker run --user` nothing of this is needed or done.
set -eu

data=/app/data

if [ "$(id -u)" = 0 ]; then
  if [ "$(stat -c %u "$data")" = 0 ]; then
    chown -R sierradb:sierradb "$data" || {
      echo "entrypoint.sh: cannot change the owner of $data to sierradb; use docker run --user instead" >&2
      exit 1
    }
  fi
  export HOME=/app
  exec setpriv --reuid "$(stat -c %u "$data")" --regid "$(stat -c %g "$data")" \
    --clear-groups --no-new-privs --inh-caps=-all --bounding-set=-all "$0" "$@"
fi

export SIERRA_JAVA_OPTS="-Dsierra.container=true ${SIERRA_JAVA_OPTS:-}"
exec /opt/sierradb/bin/sierradb "$@"
