#!/bin/bash
# Succeeds if the server in this container answers a PING within two seconds, be it that one has to log in.
set -eu

address=${SIERRA_NETWORK_CLIENT_ADDRESS:-127.0.0.1:9090}
host=${address%:*}
host=${host//[\[\]]/}
port=${address##*:}

exec 3<>"/dev/tcp/$host/$port"
printf 'PING\r\n' >&3
IFS= read -r -t 2 reply <&3
[[ $reply == +PONG* || $reply == -NOAUTH* || $reply == -DENIED* ]]
