#!/bin/sh
# Detects a parameter or member that changed to another type of the same size. Compares the current types with
# sdk/abi/<version>/types.abi, which the argument `freeze` writes.
# usage: tripwire.sh SDK_DIRECTORY TYPES_C [freeze]
set -eu
sdk=$1 program=$2
command -v abidw >/dev/null || { echo "skipped: abigail-tools is not installed"; exit 0; }
number() { sed -n "s/^#define CONDUCTOR_ABI_$1 *\([0-9]*\).*/\1/p" "$sdk/include/conductor/plugin.h"; }
today=$(number MAJOR).$(number MINOR)
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
gcc -std=c11 -g -shared -fPIC "-I$sdk/include" "$program" -o "$work/types.so"
if [ "${3:-}" = freeze ]; then
  abidw --no-corpus-path --no-comp-dir-path --no-show-locs "$work/types.so" > "$sdk/abi/$today/types.abi"
  exit 0
fi
for frozen in "$sdk"/abi/[0-9]*.[0-9]*; do
  version=${frozen##*/} difference=0
  abidiff "$frozen/types.abi" "$work/types.so" > "$work/difference" || difference=$?
  # abidiff sets 4 for any difference, also an appended member, and 8 for an incompatible one.
  if [ "$version" = "$today" ] && [ $difference -ne 0 ] || [ $((difference & ~4)) -ne 0 ]; then
    cat "$work/difference"
    echo "the types differ from ABI $version"
    exit 1
  fi
done
