#!/bin/sh
# Checks that the frozen headers still compile to their recorded layout, and that the
# current headers have the layout of their version, keep every older member in its place, and that the packages
# provide every version.
# usage: frozen.sh SDK_DIRECTORY SIZES_C
set -eu
sdk=$1 program=$2
number() { sed -n "s/^#define CONDUCTOR_ABI_$1 *\([0-9]*\).*/\1/p" "$sdk/include/conductor/plugin.h"; }
today=$(number MAJOR).$(number MINOR)
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
found=0
for frozen in "$sdk"/abi/[0-9]*.[0-9]*; do
  version=${frozen##*/}
  gcc -std=c11 "-I$frozen" "$program" -o "$work/sizes"
  "$work/sizes" | diff -u "$frozen/sizes.txt" - || { echo "the frozen headers of $version are not what they were"; exit 1; }
  if grep -F . "$frozen/sizes.txt" | grep -vxFf "$sdk/abi/sizes.txt"; then
    echo "these members of $version have moved or are gone"
    exit 1
  fi
  if [ "$version" = "$today" ]; then
    diff -u "$frozen/sizes.txt" "$sdk/abi/sizes.txt" || { echo "the layout has changed: raise the minor above $today"; exit 1; }
    found=1
  fi
done
[ $found = 1 ] || { echo "ABI $today has no frozen headers in sdk/abi/$today"; exit 1; }
grep -q "^$today  " "$sdk/abi/CHANGES" || { echo "ABI $today has no line in sdk/abi/CHANGES"; exit 1; }
for version in $(sed -n 's/^\([0-9][0-9.]*\)  .*/\1/p' "$sdk/abi/CHANGES" | grep -vxF "$today"); do
  if ! grep -q "provides=.*@ABI_MAJOR@ (= $version)" "$sdk/../packaging/packages.sh" ||
    ! grep -qx "Provides: conductord-plugin-abi-@ABI_MAJOR@ = $version" "$sdk/../packaging/rpm/conductord.spec.in"; then
    echo "the deb and the rpm of the daemon must both provide ABI $version"
    exit 1
  fi
done
