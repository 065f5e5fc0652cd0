#!/bin/sh
# Moves hash slots while the cluster keeps serving. It stops at the first error, and can be run again.
#
#   CLI            the client and its options, such as 'redis-cli --tls --cacert ca.pem'
#   REDISCLI_AUTH  the password, if there is one
#   REDIS_USER     the user, if it is not the default
set -eu
: "${CLI:=$(command -v valkey-cli || echo redis-cli)}"

cli() { $CLI ${REDIS_USER:+--user "$REDIS_USER"} "$@"; }

# on HOST:PORT COMMAND...
on() {
  node=$1
  shift
  cli -h "${node%:*}" -p "${node##*:}" "$@"
}

# expect REPLY: stops unless the reply means success.
expect() {
  case $1 in
    OK | NOKEY) ;;
    *) echo "Stopped at slot $slot: $1" >&2 && exit 1 ;;
  esac
}

# Quotes any text for the client's standard input.
quoted() { printf '"%s"' "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n' | sed 's/../\\x&/g')"; }

knows() { on "$1" CLUSTER NODES | grep -q "^$(on "$2" CLUSTER MYID) "; }

# introduce MEMBER NODE: adds the node to the cluster, unless it has joined already.
introduce() {
  on "$2" -e CLUSTER MYID >/dev/null
  [ "$(on "$2" CLUSTER NODES | grep -c .)" -gt 1 ] || cli --cluster add-node "$2" "$1"
  until knows "$1" "$2" && knows "$2" "$1" && on "$2" CLUSTER INFO | grep -q state:ok; do
    printf 'Waiting for %s to join\n' "$2"
    sleep 1
  done
}

# move_keys SOURCE: the keys stay in the client's quoted form, so any bytes are safe.
move_keys() {
  while :; do
    reply=$(on "$1" -e --no-raw CLUSTER GETKEYSINSLOT "$slot" 100)
    case $reply in '(empty '*) return ;; esac
    keys=$(printf %s "$reply" | sed 's/^ *[0-9]*) //' | tr '\n' ' ')
    expect "$(printf 'MIGRATE %s KEYS %s\n' "$destination" "$keys" | on "$1")"
  done
}

# move_slots SOURCE TARGET FIRST LAST
move_slots() {
  printf 'Moving slots %s-%s from %s to %s\n' "$3" "$4" "$1" "$2"
  source=$(on "$1" -e CLUSTER MYID)
  target=$(on "$2" -e CLUSTER MYID)
  auth=${REDISCLI_AUTH:+AUTH2 $(quoted "${REDIS_USER:-default}") $(quoted "$REDISCLI_AUTH")}
  destination="$(quoted "${2%:*}") $(quoted "${2##*:}") \"\" 0 60000 $auth"
  for slot in $(seq "$3" "$4"); do
    reply=$(on "$2" CLUSTER SETSLOT "$slot" IMPORTING "$source")
    case $reply in
      *'already the owner'*) ;;
      *)
        expect "$reply"
        expect "$(on "$1" CLUSTER SETSLOT "$slot" MIGRATING "$target")"
        move_keys "$1"
        expect "$(on "$2" CLUSTER SETSLOT "$slot" NODE "$target")"
        ;;
    esac
    # A source that has lost its last slot may have become a replica, and then needs no telling.
    reply=$(on "$1" CLUSTER SETSLOT "$slot" NODE "$target")
    [ "$reply" = OK ] || on "$1" INFO replication | grep -q role:slave || expect "$reply"
  done
}

# Clients may still name a node in their settings, so its removal is left to you.
retire() {
  printf 'Once no client names %s, run: %s --cluster del-node %s %s\n' \
    "$1" "${CLI%% *}" "$1" "$(on "$1" CLUSTER MYID)"
}
