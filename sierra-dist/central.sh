# Maven Central's Publisher API, for bin/release, which sources this file.
#
# A deployment is uploaded and validated first. It stays private until central_publish.
# shellcheck shell=bash

central_deployment= # ID of the uploaded deployment, while it can still be dropped

central_request() { # method, path, curl options
  local token reply
  token=$(printf '%s:%s' "${MAVENCENTRAL_USERNAME:?}" "${MAVENCENTRAL_PASSWORD:?}" | base64 -w 0)
  # The header is read from standard input, which keeps the token out of the process list.
  reply=$(curl --silent --show-error --fail-with-body --max-time 900 --request "$1" --header @- "${@:3}" \
    "https://central.sonatype.com/api/v1/publisher/$2" <<<"Authorization: Bearer $token") \
    || { echo "release: Maven Central: $1 ${2%%\?*} failed: $reply" >&2 && return 1; }
  printf '%s\n' "$reply"
}

# Prints a string or boolean field of the JSON object on standard input.
json_field() { # name
  tr -d ' \t\r\n' | sed -n 's/.*"'"$1"'":"\{0,1\}\([A-Za-z_]*\).*/\1/p'
}

# Prints true or false. Fails if Central rejects the credentials.
central_has_version() { # group, version
  central_request GET "published?namespace=$1&name=sierra&version=$2" | json_field published | grep -xE 'true|false'
}

# Waits up to 30 minutes for the deployment to reach a state that matches a regular expression.
central_await() { # states
  local reply state deadline=$((SECONDS + 1800))
  while reply=$(central_request POST "status?id=$central_deployment"); do
    state=$(json_field deploymentState <<<"$reply")
    [[ ! $state =~ ^($1)$ ]] || return 0
    if [[ ! $state =~ ^(PENDING|VALIDATING|VALIDATED)$ ]] || ((SECONDS > deadline)); then
      echo "release: Maven Central reports: $reply" >&2
      break
    fi
    sleep 5
  done
  return 1
}

# Uploads a Maven repository. Central checks the namespace, the signatures, the checksums and the POMs.
central_validate() { # repository, path of the bundle to create
  (CDPATH='' cd "$1" && find . -type f ! -name 'maven-metadata*' -printf '%P\0' \
    | xargs -0 "$JAVA_HOME/bin/jar" --create --no-manifest --file "$2") || return 1
  central_deployment=$(central_request POST "upload?name=$(basename "$2" .zip)&publishingType=USER_MANAGED" \
    --form "bundle=@\"$2\"") || return 1
  central_await VALIDATED
}

# This cannot be undone.
central_publish() {
  central_request POST "deployment/$central_deployment" >/dev/null || return 1
  central_await 'PUBLISHING|PUBLISHED' || return 1
  central_deployment=
}

# Removes a deployment that was not published, so that the next attempt starts clean.
central_drop() {
  [ -z "$central_deployment" ] || central_request DELETE "deployment/$central_deployment" >/dev/null
}
