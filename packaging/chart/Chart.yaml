apiVersion: v2
name: conductord
description: Keeps the sequencer of an OP Stack rollup highly available
version: 0.4.0
appVersion: 0.4.0
