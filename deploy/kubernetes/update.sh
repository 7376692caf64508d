#!/bin/sh
# Replaces the outdated pods of the StatefulSet, one at a time. It is safe to interrupt and repeat.
#
#   sh update.sh [OPTIONS OF KUBECTL]    for example: sh update.sh --namespace shop
set -eu

name=sierradb

# Prints one line for each pod: its name, its revision, and True if it is ready and not terminating.
list_pods() {
  kubectl "$@" get pods --selector "app.kubernetes.io/name=$name" --output jsonpath='{range .items[*]}{.metadata.name} {.metadata.labels.controller-revision-hash} {.status.conditions[?(@.type=="Ready")].status}{.metadata.deletionTimestamp}{"\n"}{end}'
}

# Unlike a deletion, an eviction fails if it would violate the disruption budget. Waiting resolves that refusal and a
# concurrent change of the pod. Any other error ends the script.
evict_pod() {
  error=$(printf '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}' "$pod" \
    | kubectl "$@" create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" --filename - 2>&1) && return
  echo "$error" >&2
  case $error in
    *"(TooManyRequests)"* | *"(Conflict)"* | *"\"$pod\" not found"*) ;;
    *)
      echo "cannot evict $pod: repeat the script; if the error persists, check that you may create pods/eviction, and that only one disruption budget selects the pod" >&2
      exit 1
      ;;
  esac
}

# With the strategy OnDelete, older versions of Kubernetes never record that an update is complete.
complete_rollout() {
  [ "$current" = "$revision" ] \
    || kubectl "$@" patch statefulset "$name" --subresource status --type merge \
      --patch "{\"status\": {\"currentRevision\": \"$revision\", \"currentReplicas\": $replicas}}" >/dev/null \
    || echo "warning: rollout alerts may keep firing; repeat the script with permission to patch statefulsets/status" >&2
}

# Waits up to ten minutes. Selects another outdated pod if that pod has an offline replica, and so has to go first.
await_safe_restart() {
  # An updated pod is asked if possible, because its release decides when a restart is safe.
  updated=$(echo "$pods" | awk -v revision="$revision" '$2 == revision { print $1; exit }')
  verdict=$(kubectl "$@" exec "${updated:-$pod}" -- sierradb cluster status --wait=15 2>/dev/null) && return
  node=$(echo "$verdict" | sed -n '$s/.*; node \([0-9]*\) itself can be restarted$/\1/p')
  if echo "$outdated" | grep -q "^$name-$node "; then
    pod=$name-$node
  else
    kubectl "$@" exec "${updated:-$pod}" -- sierradb cluster status --wait
  fi
}

report() {
  [ "$1" = "${reported:-}" ] || echo "$1"
  reported=$1
}

namespace=$(kubectl "$@" get poddisruptionbudget "$name" --output jsonpath='{.metadata.namespace}')
while :; do
  state=$(kubectl "$@" get statefulset "$name" \
    --output jsonpath='{.spec.replicas} {.metadata.generation} {.status.observedGeneration} {.status.updateRevision} {.status.currentRevision}')
  read -r replicas generation observed revision current <<EOF
$state
EOF
  pods=$(list_pods "$@")
  ready=$(echo "$pods" | awk '$3 == "True" { n++ } END { print n + 0 }')
  total=$(echo "$pods" | awk 'NF { n++ } END { print n + 0 }')
  outdated=$(echo "$pods" | awk -v revision="$revision" 'NF && $2 != revision')
  # A pod that is down goes first, because the update may repair it.
  pod=$(echo "$outdated" | awk '$3 != "True" { print $1; exit }')

  if [ "$generation" != "$observed" ]; then
    report "waiting for Kubernetes to process the change"
  elif [ -n "$pod" ]; then
    report "replacing $pod"
    evict_pod "$@"
  elif [ "$ready" != "$replicas" ] || [ "$total" != "$replicas" ]; then
    report "waiting for $replicas pods: $total exist, $ready are ready"
  elif [ -z "$outdated" ]; then
    complete_rollout "$@"
    report "all pods are up to date"
    exit
  else
    pod=$(echo "$outdated" | awk 'END { print $1 }')
    # A pod is ready before its node has caught up.
    await_safe_restart "$@"
    report "replacing $pod"
    evict_pod "$@"
  fi
  sleep 2
done
