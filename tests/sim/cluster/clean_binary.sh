#!/bin/sh
# clean_binary.sh SIM PROGRAM: checks that PROGRAM exists and contains none of the faults that are planted in
# SIM. SIM must contain all of them, or the check would prove nothing.
set -eu
names=$("$1" --names)
test -n "$names"
test -s "$2"
status=0
for name in $names; do
  grep -q -- "$name" "$1" || { echo "$name: not even in the simulator"; status=1; }
  if grep -q -- "$name" "$2"; then echo "$name: in $2"; status=1; fi
done
exit $status
