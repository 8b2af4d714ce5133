#!/bin/bash
# bootstrap.sh MEMBERS OPTION…: forms the cluster, unless it has been complete before. Up to version 0.10,
# `conductorctl bootstrap` alone would also resume a chain that an operator has stopped, and add a removed member.
trap 'exit 143' TERM  # process 1 has no default for this signal
members=$1
shift

count() { grep -o "$1" <<<"$status" | wc -l; }

while true; do
  status=$(conductorctl status --output=json "$@")
  # The first member pauses itself, and its resume is the last step of the bootstrap.
  if [ "$(count '"pauseReason":"it has founded the cluster"')" -gt 0 ] || [ "$(count '"role":"outside"')" -eq "$members" ]; then
    conductorctl bootstrap --wait=10m "$@" &
    wait $! && exit
  elif [ "$(count '"role":"leader"')" -gt 0 ]; then
    echo "The cluster has been formed before. Nothing was changed."
    exit
  fi
  echo "Waiting for all members of a new cluster, or for the leader of an existing one."
  sleep 2
done
