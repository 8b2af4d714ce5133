#!/bin/sh
# Builds each bundled plugin in a folder that has nothing but the plugins' sources and the SDK's headers, as a third
# party would who copies one.
# usage: bundled.sh SOURCE_DIRECTORY CMAKE
set -eu
root=$1 cmake=$2
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT
cp -r "$root/plugins" "$root/sdk/include" "$work"
cd "$work"
rm plugins/*/*_test.cpp
"$cmake" -D TABLE=plugins/profile-superchain/networks.toml -D OUT=plugins/profile-superchain/networks.cpp \
  -P plugins/profile-superchain/embed.cmake
export CCACHE_BASEDIR="$work" CCACHE_NOHASHDIR=1 CCACHE_SLOPPINESS=include_file_ctime,include_file_mtime
launcher=$(command -v ccache || echo env)
for source in plugins/*/*.cpp; do
  "$launcher" g++ -std=c++23 -fPIC -fvisibility=hidden -I. -Iinclude '-DCONDUCTOR_VERSION="0"' -c "$source" -o "$source.o"
done
# Some plugins share sources, which the linker takes from this archive.
ar rc shared.a plugins/*/*.o
for folder in plugins/*/; do
  g++ -shared -Wl,--no-undefined "$folder"*.o shared.a -o plugin.so
  nm -D --defined-only plugin.so | grep -q ' conductor_plugin_v1$' || { echo "$folder has no entry point"; exit 1; }
  echo "$folder"
done
