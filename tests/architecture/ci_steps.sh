#!/usr/bin/env bash
# ci_steps.sh SOURCE: .ci/run in a folder whose other scripts only note their arguments.
set -euxo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
install -D "$1/.ci/run" .ci/run
install -D /dev/null packaging/tools.sh
for script in dev .ci/as-user .ci/sanitized tests/packaging/plain-cmake bin/ctest; do
  install -D /dev/stdin "$script" <<'SCRIPT'
#!/bin/sh
echo "${0##*/} $*" >> calls
[ "$1" != "${FAILS:-nothing}" ]
SCRIPT
done
PATH=$work/bin:$PATH

.ci/run lint
[ "$(<calls)" = "dev lint" ]
if .ci/run lint typo; then exit 1; fi
if FAILS=build .ci/run > output; then exit 1; fi
[ "$(tail -n 1 output)" = "To repeat the red steps: .ci/run build tests tsan" ]
grep plain-cmake calls
if grep 'dev test all' calls; then exit 1; fi
.ci/run
[ "$(grep -c 'dev lint' calls)" -eq 3 ]

# The jobs of a pull request make the same calls as one whole run.
rm calls
.ci/run
sort -u calls > whole
rm calls
"$1/.ci/jobs" pull_request | grep -o '[.]ci/run[^"]*' > commands
[ "$(wc -l < commands)" -gt 1 ]
bash -e commands
sort -u calls | diff whole -
