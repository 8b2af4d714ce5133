#!/usr/bin/env bash
# stage_groups.sh SOURCE: the records of .ci/full, in a repository whose ./dev only notes its arguments.
set -euxo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
install -D "$1/.ci/full" .ci/full
install -D /dev/null packaging/tools.sh
install /dev/stdin dev <<'SCRIPT'
#!/bin/sh
echo "$*" >> build/calls
[ "$1" != "${KILLED_IN:-}" ] || kill -9 0
[ "$1" != chain ] || exit 77
SCRIPT
echo build > .gitignore
git init -q && git add . && git -c user.name=test -c user.email=test@example.org commit -qm first
runs() { [ "$(grep -c 'sim --seeds' build/calls)" -eq "$1" ]; }

if KILLED_IN=bench setsid -w .ci/full nightly sim benchmarks; then exit 1; fi
.ci/full nightly sim benchmarks
runs 1
.ci/full nightly sim
[ "$(grep 'sim --seeds' build/calls | sort -u | wc -l)" -eq 2 ]

.ci/full chain
if .ci/full release sim chain; then exit 1; fi
.ci/full release sim
runs 3
echo changed > file
.ci/full release sim
runs 4
