# The toolchains that the project requires: their versions, their check, and their installation by `./dev tools`.
# Sourcing this file puts the installed ones on the PATH.
# shellcheck shell=bash

declare -A required=([gcc]=16 [clang]=22 [cmake]=4.4 [go]=1.27 [rust]=1.100 [node]=26
  [python]=$(<"${BASH_SOURCE[0]%/*}/../.python-version"))
declare -A tool_name=([gcc]=GCC [clang]=clang [cmake]=CMake [go]=Go [rust]=Rust [node]=Node.js [python]=Python)
python=python${required[python]}

# The bytes of the packages depend on the exact builds of the compiler and the linker.
gcc_build='16.2.0=*7' binutils_build='2.46.1=*_103'

# The programs that are built record this path, so it is the same for everyone, and every user can read it.
tools=${CONDUCTOR_TOOLS:-/opt/conductord-tools}

# An active environment of conda supplies the compilers and the libraries. One without Boost, such as `base`, is not meant for this project.
environment=
if [ -f "${CONDA_PREFIX:-/nonexistent}/include/boost/version.hpp" ]; then
  environment=$CONDA_PREFIX
  PATH+=:$tools/bin  # for Go, Rust and Node.js
else
  PATH=$tools/bin:$PATH
fi

# ---- the check

require_version() {  # tool, cure, command that prints its version…
  local found
  found=$("${@:3}" 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p) || true
  if [ -n "$found" ] && printf '%s\n' "${required[$1]}" "$found" | sort -CV; then return; fi
  if [ -n "$found" ]; then found="is version $found"; else found="was not found"; fi
  printf 'dev: this needs %s %s, but %s %s. The cure: %s\n' "${tool_name[$1]}" "${required[$1]}" "$3" "$found" "$2" >&2
  return 1
}

require_compiler() {  # cure
  local compiler kind=gcc cure=$1
  read -ra compiler <<<"${CXX:-c++}"
  [ -z "${CXX:-}" ] || cure="unset CXX, or name a newer compiler in it"
  if [[ $("${compiler[@]}" --version 2>/dev/null) = *clang* ]]; then kind=clang; fi
  require_version $kind "$cure" "${compiler[@]}" -dumpfullversion -dumpversion
}

# Exits if one of the tools is missing or too old, after it has named them all.
require() {  # tools…
  local tool cure interpreter=$python fit=true
  for tool in "$@"; do
    case $tool in
      go | rust | node) cure="./dev tools $tool" ;;
      *) cure=${environment:+"create the environment $environment again from packaging/environment.yml"} ;;
    esac
    : "${cure:=./dev tools}"
    case $tool in
      gcc) require_compiler "$cure" ;;
      cmake) require_version cmake "$cure" cmake --version ;;
      python)
        # Another version does not count, but the message names it.
        "$python" --version >/dev/null 2>&1 || [[ $(python3 --version 2>&1) != "Python 3."[0-9]* ]] || interpreter=python3
        require_version python "$cure" "$interpreter" --version && require_version python "$cure" "$python" --version ;;
      go) require_version go "$cure" go -C / version ;;
      rust) require_version rust "$cure" rustc --version ;;
      node) require_version node "$cure" node --version ;;
    esac || fit=false
  done
  $fit || { echo "docs/building.md describes the tools." >&2; exit 1; }
}

# ---- the installation

require_micromamba() {
  command -v "${MAMBA_EXE:-micromamba}" >/dev/null && return
  echo "dev: this needs micromamba, which was not found. docs/building.md says how to get it, and has a way without it." >&2
  exit 1
}

from_conda_forge() {  # folder, options and packages of micromamba…
  local log
  require_micromamba
  log=$("${MAMBA_EXE:-micromamba}" create --yes --override-channels --channel conda-forge --prefix "$@" 2>&1) && return
  printf '%s\ndev: micromamba could not install %s\n' "$log" "${*:2}" >&2
  exit 1
}

# Makes $tools/bin/NAME. Only these commands reach the PATH, so no library or helper of conda-forge hides one of Debian.
add_command() {  # name, what the shell runs before the arguments
  printf '#!/bin/sh\n%s "$@"\n' "$2" | install -D /dev/stdin "$tools/bin/$1"
}

fetch_gcc() {
  local prefix=$tools/gcc platform=linux-aarch64
  [ "$(uname -m)" != x86_64 ] || platform=linux-64
  # Without its dependencies the compiler has no C library of its own, and takes the headers and libraries of the system.
  from_conda_forge "$prefix" --no-deps {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform=$gcc_build" \
    lib{gcc,stdcxx,sanitizer}="$gcc_build" {binutils,ld}_impl_"$platform=$binutils_build"
  # The system keeps its own C++ library, so this compiler tells each file where to find the newer one. A plugin must
  # not get that path: it is installed on other hosts, and uses the library of the program that loads it.
  sed -i 's/%{!static:-rpath [^}]*}/%{!shared:&}/' "$prefix"/lib/gcc/*/*/specs
}

# The record is written last, so a download that was interrupted begins anew. The commands are written each time.
install_tool() {  # tool
  local prefix=$tools/$1 wanted=${required[$1]} packages commands name defaults='' target='' flags=''
  case $1 in
    gcc) wanted="$gcc_build $binutils_build" commands=(cc c++ gcc g++) target=$(uname -m)-conda-linux-gnu- flags=' --sysroot=/' ;;
    cmake) packages=("cmake>=$wanted") commands=(cmake ctest cpack) ;;
    python) packages=("python=$wanted" pip) commands=("$python") ;;
    go)
      packages=("go-nocgo>=$wanted") commands=(go gofmt)
      # shellcheck disable=SC2016  # this build of Go would look for the compilers of conda-forge
      defaults='CGO_ENABLED=${CGO_ENABLED:-1} CC=${CC:-gcc} CXX=${CXX:-g++} ' ;;
    rust) packages=("rust>=$wanted") commands=(cargo cargo-clippy cargo-fmt clippy-driver rustc rustdoc rustfmt) ;;
    node) packages=("nodejs>=$wanted") commands=(node npm) ;;
  esac
  if [ "$(cat "$prefix/installed" 2>/dev/null)" != "$wanted" ]; then
    printf '\n== installing %s from conda-forge into %s\n' "${tool_name[$1]} ${required[$1]}" "$prefix"
    rm -rf "$prefix/installed" "${prefix:?}"
    if [ "$1" = gcc ]; then fetch_gcc; else from_conda_forge "$prefix" "${packages[@]}"; fi
    echo "$wanted" > "$prefix/installed"
  fi
  for name in "${commands[@]}"; do add_command "$name" "${defaults}exec $prefix/bin/$target$name$flags"; done
}

# conda-forge has no cross compiler of this version, but it has the compiler's libraries for arm64, which clang can use.
fetch_arm64_gcc() {  # folder
  [ "$(cat "$1/build" 2>/dev/null)" != "$gcc_build" ] || return 0
  rm -rf "$1"
  from_conda_forge "$1" --no-deps lib{gcc,stdcxx}-devel_linux-aarch64="$gcc_build"
  echo "$gcc_build" > "$1/build"
}
