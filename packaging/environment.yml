# The compilers and libraries of ./dev demo and ./dev test, for any Linux and without root (docs/building.md).
name: conductord
channels:
  - conda-forge
  - nodefaults
dependencies:
  - gcc >=16
  - gxx >=16
  - conda-gcc-specs
  - binutils
  - clangxx >=22
  - lld
  - cmake >=4.4
  - ninja
  - make
  - ccache
  - pkg-config
  - libboost-devel >=1.81
  - rapidjson
  - leveldb
  - prometheus-cpp
  - catch2
  - tomlplusplus
  - yaml
  - openssl
  - zlib
  - cli11
  - python =3.15
  - curl
  - git
