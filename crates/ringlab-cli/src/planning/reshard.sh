#!/bin/sh
# Moves hash slots, with their keys in every database, while the cluster keeps serving. It changes
# nothing unless the cluster still matches the plan, stops at the first error, and can be run again.
#
#   CLI            the client and its options, such as 'redis-cli --tls --cacert ca.pem'
#   REDISCLI_AUTH  the password, if there is one
#   REDIS_USER     the user, if it is not the default
#   REDIS_HOST     the host of a node that does not know its own address; default 127.0.0.1
set -eu
: "${CLI:=$(command -v valkey-cli || echo redis-cli)}" "${REDIS_HOST:=127.0.0.1}"

cli() { $CLI ${REDIS_USER:+--user "$REDIS_USER"} "$@"; }

# on HOST:PORT COMMAND...
on() {
  node=$1
  shift
  cli -h "${node%:*}" -p "${node##*:}" "$@"
}

stop() { printf '%s\n' "$1" >&2 && exit 1; }
refuse() { stop "Nothing was changed: $1."; }

# expect REPLY: stops unless the reply means success.
expect() {
  case $1 in
    OK | NOKEY) ;;
    *) stop "Stopped at slot $slot: $1" ;;
  esac
}

# Quotes any text for the client's standard input.
quoted() { printf '"%s"' "$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n' | sed 's/../\\x&/g')"; }

knows() { on "$1" CLUSTER NODES | grep -q "^$(on "$2" CLUSTER MYID) "; }
is_alone() { [ "$(on "$1" CLUSTER NODES | grep -c .)" -eq 1 ]; }

# databases NODE: lists the databases that hold keys, and fails if it cannot tell.
databases() {
  keyspace=$(on "$1" INFO keyspace)
  case $keyspace in
    '# Keyspace'*) printf '%s\n' "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p' ;;
    *) stop "Cannot list the databases of $1: $keyspace" ;;
  esac
}

# check SOURCE TARGET FIRST-LAST...: refuses unless the target can take these slots from the source.
check() {
  from=$1 to=$2
  shift 2
  source=$(on "$from" -e CLUSTER MYID) || refuse "$from is not a cluster node that answers"
  target=$(on "$to" -e CLUSTER MYID) || refuse "$to is not a cluster node that answers"
  [ "$source" != "$target" ] || refuse "$from and $to are the same node"
  own=$(on "$to" CLUSTER NODES | grep myself,master) || refuse "$to is not a primary; plan again"
  if ! knows "$from" "$to"; then
    is_alone "$to" || knows "$to" "$from" || refuse "$to belongs to another cluster"
    used=$(databases "$to")
    [ -z "$used${own#*connected}" ] || refuse "$to has keys or slots, so it cannot join"
  fi
  used=$(databases "$from")
  for database in $used; do
    [ "$(on "$to" SELECT "$database")" = OK ] ||
      refuse "$from has keys in database $database; raise cluster-databases on $to"
  done
  # An earlier run may have moved some of the slots, or left one half moved.
  problem=$({ on "$from" CLUSTER NODES && printf '%s\n' "$own"; } | awk -v ranges="$*" \
    -v source="$source" -v target="$target" '
    function planned(id) { return id == source || id == target }
    {
      for (i = 9; i <= NF; i++) {
        n = split($i, part, /[][<>-]+/)
        if ($i ~ /^\[/) { if (!planned(part[3])) open[part[2] + 0] = 1 }
        else if (planned($1)) for (s = part[1] + 0; s <= part[n] + 0; s++) owned[s] = 1
      }
    }
    END {
      for (i = split(ranges, range, " "); i > 0; i--) {
        split(range[i], part, "-")
        for (s = part[1] + 0; s <= part[2] + 0; s++) {
          if (s in open) { print "slot " s " is in another migration; finish that, and plan again"; exit }
          if (!(s in owned)) { print "slot " s " has changed owner; plan again"; exit }
        }
      }
    }')
  [ -z "$problem" ] || refuse "$problem"
}

# introduce MEMBER NODE: adds the node to the cluster, unless it has joined already.
introduce() {
  if is_alone "$2"; then cli --cluster add-node "$2" "$1"; fi
  tries=0
  until knows "$1" "$2" && knows "$2" "$1" && on "$2" CLUSTER INFO | grep -q state:ok; do
    [ $((tries += 1)) -le 120 ] || stop "$2 has not joined; check that the nodes reach its bus port."
    printf 'Waiting for %s to join\n' "$2"
    sleep 1
  done
}

# move_keys SOURCE TARGET DATABASE: the keys stay in the client's quoted form, so any bytes are safe.
move_keys() {
  while :; do
    reply=$(on "$1" -n "$3" -e --no-raw CLUSTER GETKEYSINSLOT "$slot" 100)
    case $reply in '(empty '*) return ;; esac
    keys=$(printf %s "$reply" | sed 's/^ *[0-9]*) //' | tr '\n' ' ')
    expect "$(printf 'MIGRATE %s "" %s 60000 %s KEYS %s\n' "$2" "$3" "$auth" "$keys" | on "$1" -n "$3")"
  done
}

# move_slots SOURCE TARGET FIRST LAST
move_slots() {
  printf 'Moving slots %s-%s from %s to %s\n' "$3" "$4" "$1" "$2"
  source=$(on "$1" -e CLUSTER MYID)
  target=$(on "$2" -e CLUSTER MYID)
  auth=${REDISCLI_AUTH:+AUTH2 $(quoted "${REDIS_USER:-default}") $(quoted "$REDISCLI_AUTH")}
  destination="$(quoted "${2%:*}") $(quoted "${2##*:}")"
  for slot in $(seq "$3" "$4"); do
    reply=$(on "$2" CLUSTER SETSLOT "$slot" IMPORTING "$source")
    case $reply in
      *'already the owner'*) ;;
      *)
        expect "$reply"
        expect "$(on "$1" CLUSTER SETSLOT "$slot" MIGRATING "$target")"
        # The slot's new keys now go to the target, so this list stays complete.
        used=$(databases "$1")
        for database in $used; do move_keys "$1" "$destination" "$database"; done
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
