apiVersion: v2
name: conductord
description: Keeps the sequencer of an OP Stack rollup highly available
# The version of the whole project. It stands here because Helm can read no other file, while CMake can.
version: &version 0.15.0
appVersion: *version
