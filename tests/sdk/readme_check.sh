#!/usr/bin/env bash
# readme_check.sh SOURCE COMPILER: compiles the health check of the project's README against the SDK's headers.
set -euo pipefail
code=$(awk '/^```/ { inside = ($0 == "```cpp"); next } inside' "$1/README.md")
grep -q CONDUCTOR_EXPORT_HEALTH_CHECK <<<"$code"
"$2" -std=c++17 -Wall -Wextra -Werror -fsyntax-only -I "$1/sdk/include" -x c++ - <<<"$code"
