# The compilers and libraries of ./dev demo and ./dev test, for any Linux and without root (docs/building.md).
name: conductord
channels:
  - conda-forge
  - nodefaults
dependencies:
  - c-compiler
  - cxx-compiler
  - clangxx
  - lld
  - cmake >=3.25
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
  - python >=3.11
  - curl
  - git
