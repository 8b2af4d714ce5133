#!/bin/bash
# upgrade-check.sh HOST…: fails if an update would take a second member down. The StatefulSet controller replaces the
# last member first, and does not look at the others or at the disruption budget.
trap 'exit 143' TERM  # process 1 has no default for this signal
last=${!#}

caught_up() {
  # shellcheck disable=SC2016  # the inner shell expands it
  timeout 3 bash -c 'exec 3<>"/dev/tcp/$0/8547" && printf "GET /readyz?caught-up HTTP/1.0\r\n\r\n" >&3 && head -n 1 <&3' "$1" 2>/dev/null |
    grep -q ' 200 '
}

while true; do
  present=0 missing=()
  for host in "$@"; do
    if caught_up "$host"; then
      present=$((present + 1))
    elif [ "$host" != "$last" ]; then
      missing+=("$host")
    fi
  done
  # Without a majority the chain has stopped already, and the update may be the fix.
  if [ ${#missing[@]} -eq 0 ] || [ $((2 * present)) -le $# ]; then exit; fi
  if [ "$SECONDS" -ge 20 ]; then
    echo "Refused: the update would take $last down while ${missing[*]} is missing or behind. Bring it back, or accept a halt with --no-hooks."
    exit 1
  fi
  sleep 2
done
