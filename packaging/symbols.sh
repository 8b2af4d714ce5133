# For packaging/build: the debug symbols of each component, and their packages NAME-dbgsym and NAME-debuginfo.
# shellcheck shell=bash disable=SC2154

with_symbols=(daemon plugins ctl)

# Moves the symbols of a staged file to $work/symbols/COMPONENT, where debuggers find them by the build id.
split_symbols() {  # component, file
  local id to
  id=$(readelf -n "$2" | sed -n 's/.*Build ID: //p')
  [ -n "$id" ] || die "${2##*/} has no build id; delete $build, and build it again"
  to=$work/symbols/$1/usr/lib/debug/.build-id/${id:0:2}/${id:2}.debug
  mkdir -p "${to%/*}"
  "$objcopy" --only-keep-debug --compress-debug-sections "$2" "$to"
  chmod 644 "$to"
  "$strip" --strip-unneeded --remove-section=.comment "$2"
  "$objcopy" --add-gnu-debuglink="$to" "$2"
}

build_ids() {  # component
  find "$work/symbols/$1/usr/lib/debug/.build-id" -type f -printf '%P\n' | sed 's,/,,; s,\.debug$,,' | sort
}

make_dbgsym() {  # component
  local name=${package[$1]} to=$work/symbols/$1
  mkdir -p "$to/usr/share/doc" "$to/DEBIAN"
  ln -s "$name" "$to/usr/share/doc/$name-dbgsym"
  {
    common_fields "$to" "$name-dbgsym" "$target"
    field Auto-Built-Package debug-symbols
    field Depends "$name (= $version)"
    field Section debug
    field Priority optional
    field Description "debug symbols for $name"
    field Build-Ids "$(build_ids "$1" | paste -sd ' ')"
  } > "$to/DEBIAN/control"
  pack_deb "$to" "$name-dbgsym" "$target"
}

# Prints the sections of the spec file.
debuginfo_packages() {
  local c name
  for c in "${with_symbols[@]}"; do
    name=${package[$c]}
    printf '%s\n' "%package -n $name-debuginfo" "Summary: Debug information for package $name" 'Group: Development/Debug' 'AutoReqProv: no'
    build_ids "$c" | sed 's/^/Provides: debuginfo(build-id) = /'
    printf '%s\n' "%description -n $name-debuginfo" "With these symbols a debugger shows files and lines of $name." "%files -n $name-debuginfo"
    find "$work/symbols/$c" -type f -printf '/%P\n' | sort
  done
}
