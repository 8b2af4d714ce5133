# For packaging/build: which shared libraries a package bundles, and what it needs from its host.
# shellcheck shell=bash disable=SC2154

elf_files() { find "$1" -type f -exec sh -c 'head -c4 "$1" | grep -q ELF' _ {} \; -print | sort; }
needed_by() { "$objdump" -p "$1" | awk '$1 == "NEEDED" {print $2}'; }

always_from_host='libc|libm|libdl|libpthread|librt|ld-linux-[a-z0-9-]+|libcrypto|libssl'

# The hosts have older versions of these than the programs need.
declare -A of_compiler=([libstdc++.so.6]=$(cached CONDUCTOR_LIBSTDCXX) [libgcc_s.so.1]=$(cached CONDUCTOR_LIBGCC_S))
gcc_version=$(basename "$(cached CONDUCTOR_GCC_FOLDER)")

# Of Debian's libraries a deb bundles only prometheus-cpp, whose package name and version differ between the releases of
# Debian and Ubuntu.
is_bundled() {  # name of a library
  if [ "$format" = deb ]; then
    [[ -v of_compiler[$1] || $1 = libprometheus-cpp-* ]]
  else
    [[ ! $1 =~ ^($always_from_host)\.so\.[0-9]+$ ]]
  fi
}

# Every Debian has both texts, while a compiler may come without them.
licence_of_gcc() {
  printf '%s\n' "libstdc++ and libgcc_s are parts of GCC $gcc_version, copyright Free Software Foundation, Inc." \
    "Their source code is at https://gcc.gnu.org. They are licensed under the GNU General Public License," \
    "version 3, with the GCC Runtime Library Exception. Both texts follow." ""
  sed -n '/^GCC RUNTIME LIBRARY EXCEPTION/,/requirements of the license of GCC/p' /usr/share/doc/libstdc++6/copyright
  printf '\n'
  cat /usr/share/common-licenses/GPL-3
}

# Copies the bundled libraries that a file needs, directly or not, with their licences.
copy_libraries() {  # file, directory for libraries, directory for licences
  local name owner
  for name in $(needed_by "$1"); do
    if ! is_bundled "$name" || [ -f "$2/$name" ]; then continue; fi
    install -D -m 644 "${of_compiler[$name]:-$sysroot/lib/$cpu-linux-gnu/$name}" "$2/$name"
    "$strip" --strip-unneeded --remove-section=.comment "$2/$name"
    # shellcheck disable=SC2016
    patchelf --set-rpath '$ORIGIN' "$2/$name"
    if [[ -v of_compiler[$name] ]]; then
      licence_of_gcc | install -D -m 644 /dev/stdin "$3/gcc-runtime"
    else
      owner=$(dpkg-query -S "*/lib/*-linux-gnu/$name" | sed -n '1s/:.*//p')  # it has this name on every architecture
      install -D -m 644 "$sysroot/usr/share/doc/$owner/copyright" "$3/$owner"
    fi
    copy_libraries "$2/$name" "$2" "$3"
  done
}

bundle_libraries() {  # directory, package, directory for licences
  local file
  for file in "$1"/usr/bin/*; do
    copy_libraries "$file" "$1/usr/lib/$2/private" "$3"
    # Unlike RUNPATH, RPATH comes before LD_LIBRARY_PATH, which may lead to the host's older C++ library.
    patchelf --force-rpath --set-rpath "\$ORIGIN/../lib/$2/private" "$file"
  done
}

# conductorctl loads the plugins too, and so does a daemon of another release that still runs. Each has other bundled
# libraries, but all have some libgcc_s.
prepare_plugins() {  # directory
  local file name
  for file in "$1"/usr/lib/conductord/plugins/*.so; do
    patchelf --remove-rpath "$file"  # some compilers add the folder of their own libraries
    for name in $(needed_by "$file"); do
      if [ "$name" != libgcc_s.so.1 ] && is_bundled "$name"; then die "$(basename "$file") needs $name, but a plugin may need only the host's libraries"; fi
    done
  done
}

# The newest version of a host's library that any file in the directory needs.
newest_needed() {  # directory, prefix of the version such as GLIBC
  elf_files "$1" | xargs -d '\n' "$objdump" -p | sed -n '/required from/,/^$/p' | grep -o "\b$2_[0-9][0-9.]*" | sort -Vu | tail -1
}
