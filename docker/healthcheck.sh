#!/bin/bash
# Succeeds if the server in this container answers a PING within two seconds, be it that one has to log in.
# A server that accepts only TLS answers by closing the connection.
set -eu

client_address=${SIERRA_NETWORK_CLIENT_ADDRESS:-auto}
case ${client_address,,} in
  auto) address=127.0.0.1:9090 ;;
  off) address=$SIERRA_NETWORK_TLS_ADDRESS ;;
  *) address=$client_address ;;
esac
host=${address%:*}
host=${host//[\[\]]/}
port=${address##*:}

exec 3<>"/dev/tcp/$host/$port"
printf 'PING\r\n' >&3
if [ "${client_address,,}" = off ]; then
  timeout 2 cat <&3 >/dev/null
  exit
fi
IFS= read -r -t 2 reply <&3
[[ $reply == +PONG* || $reply == -NOAUTH* || $reply == -DENIED* ]]
