#!/bin/sh
# Builds the plugin of sdk/README.md with the SDK as a dependency from a git URL. The repository is a copy of the
# source tree, so that the test also works with uncommitted changes and without a checkout.
# usage: from_git.sh SOURCE_DIRECTORY
set -eu
source=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

mkdir repository plugin
for part in CMakeLists.txt core packaging plugins sdk; do cp -R "$source/$part" repository; done
git -C repository init -q -b main
git -C repository add .
git -C repository -c user.name=test -c user.email=test@example.org commit -q -m sources

between() { sed -n "/^$1/,/^$2\$/{p;/^$2\$/q}" "$source/sdk/README.md" | sed '1d;$d'; }  # the first such block
between 'cat > free_memory.cpp' EOF > plugin/free_memory.cpp
between '```cmake' '```' | sed "s|https://example.org/conductord.git|file://$work/repository|" > plugin/CMakeLists.txt
grep -q "file://$work" plugin/CMakeLists.txt

# With the CMake and the compilers of the system, if it has them, which may be older than conductord itself needs.
PATH=/usr/bin:$PATH
cmake -S plugin -B build
cmake --build build
cmake --install build --prefix installed

fail() { echo "$1"; exit 1; }
if grep -E '^(Boost|leveldb|Catch2)_DIR' build/CMakeCache.txt; then fail "the daemon's dependencies were searched"; fi
library=installed/lib/conductord/plugins/health-free-memory.so
[ "$(find installed -type f)" = $library ] || fail "the plugin is not the only installed file"
[ "$(nm -D --defined-only $library | awk '{print $3}')" = conductor_plugin_v1 ] || fail "wrong exported symbols"
