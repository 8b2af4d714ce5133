# Name, architecture, dependencies and description of the package of each CMake component, for packaging/build.
# The dependencies of the rpms are in rpm/conductord.spec.in.
# shellcheck shell=bash disable=SC2034,SC2154

components=(daemon plugins sdk ctl compat)

declare -A package=([daemon]=conductord [plugins]=conductord-plugins [sdk]=conductor-sdk [ctl]=conductorctl
  [compat]=conductord-op-conductor)
declare -A architecture=([daemon]=$target [plugins]=$target [sdk]=all [ctl]=$target [compat]=all)
declare -A section=([daemon]=net [plugins]=net [sdk]=libdevel [ctl]=net [compat]=net)

# @VERSION@, @ABI@ (0.3) and @ABI_MAJOR@ (0) are substituted. The daemon provides every ABI that it loads, because
# the package of a plugin may depend on exactly one. @GCC@ is the release of its private C++ library, on which such a
# package depends if the oldest hosts lack what it needs (sdk/cmake/ConductorRuntime.cmake).
declare -A depends=([daemon]='conductord-plugins (= @VERSION@), passwd'
  [plugins]='conductord-plugin-abi-@ABI_MAJOR@ (= @ABI@)'
  [sdk]='' [ctl]='' [compat]='conductord (>= @VERSION@)')
declare -A provides=([daemon]='conductord-plugin-abi-@ABI_MAJOR@ (= 0.1), conductord-plugin-abi-@ABI_MAJOR@ (= 0.2), conductord-plugin-abi-@ABI_MAJOR@ (= @ABI@), conductord-gcc-runtime (= @GCC@)'
  [compat]='op-conductor')
declare -A conflicts=([compat]='op-conductor')
declare -A recommends=([daemon]='ca-certificates' [ctl]='ca-certificates')
declare -A suggests=([daemon]='conductorctl' [sdk]='cmake, conductorctl' [plugins]='' [ctl]='conductord')

declare -A summary=(
  [daemon]='keep the sequencer of an OP Stack rollup highly available'
  [plugins]='checks, drivers, profiles, strategies and observers of conductord'
  [sdk]='write plugins for conductord in C, C++, Go or Rust'
  [ctl]='operators'\'' tool for conductord'
  [compat]='start conductord under the name op-conductor')
declare -A description=(
  [daemon]='One conductord runs next to each sequencer. Usually three of them form a Raft
cluster that replicates the newest unsafe block. A block is published only
after a quorum has it on disk, and if the sequencer of the leader fails,
another one takes over. Flags, variables, JSON-RPC, metrics and the Raft
protocol are compatible with op-conductor.'
  [plugins]='The bundled plugins of conductord: health checks, drivers that start and stop
a sequencer, profiles of the superchain networks, strategies that choose
the next leader, and observers that report a failover.'
  [sdk]='A plugin is one shared library behind a C interface. This package holds the
C headers, a header-only C++ layer over them, conductor_add_plugin() for
CMake, and a Go module and a Rust crate for health checks and observers.'
  [ctl]='Shows the status of a conductord cluster, changes its members and its leader,
and diagnoses problems. It also inspects plugins and network profiles.'
  [compat]='Units and scripts that were written for Go'\''s op-conductor start conductord
unchanged. This package contains only the link /usr/bin/op-conductor.')
