#!/bin/sh
# Compares the compiled layout with the committed list. A difference breaks the ABI, unless it appends to a
# struct in a new minor version. In that case update the list in the same commit.
# usage: sizes.sh PROGRAM LIST
set -eu
"$1" | diff -u "$2" - || { echo "the layout of the ABI has changed"; exit 1; }
