#!/usr/bin/env bash
# forgotten_files.sh SOURCE LIST: each *_test.cpp belongs to a program. LIST has the sources that conductor_test was given.
set -euo pipefail
cd "$1"
if find tests plugins -name '*_test.cpp' | grep -vxFf <(cut -d' ' -f1 "$2"); then
  echo "No CMakeLists.txt names these files, so their cases never run."
  exit 1
fi
