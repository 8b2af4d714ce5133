#!/bin/bash
# check_ledger.sh LEDGER: the judge must find every kind of fork, and excuse only what its three exceptions cover.
ledger=$1
failed=0

# expect EXIT_CODE WHAT LINE…, after the blocks a1 and a2.
expect() {
  local wanted=$1 what=$2 output code=0
  shift 2
  output=$(printf '%s\n' 'published x 1 a1 a0' 'published x 2 a2 a1' "$@" | "$ledger" 2>&1) || code=$?
  [ "$code" -eq "$wanted" ] && return
  echo "$what: exit code $code, expected $wanted: $output"
  failed=1
}

expect 0 'one chain' 'published y 3 a3 a2'
expect 0 'the same block again' 'published y 2 a2 a1'
expect 1 'a rival of the head' 'published y 2 b2 a1'
expect 1 'a rival below the head' 'published y 1 b1 a0'
expect 1 'another parent' 'published y 3 b3 b2'
expect 1 'a block that is not the parent of its successor' 'published y 4 a4 a3' 'published x 3 b3 a2'
expect 0 'an accepted risk' 'risk force' 'published y 2 b2 a1'
expect 1 'a risk that is accepted too late' 'published y 2 b2 a1' 'risk force'
expect 0 'the kept branch grows' 'risk force' 'published y 2 b2 a1' 'risk-over' 'published y 3 b3 b2'
expect 1 'the abandoned branch grows' 'risk force' 'published y 2 b2 a1' 'risk-over' 'published x 3 a3 a2'
expect 0 'a failed commit and its child' 'published y 2 b2 a1' 'commit-failed y 2 b2' 'published y 3 b3 b2'
expect 1 'a failed commit that both branches contain' 'commit-failed x 1 a1' 'published y 2 b2 a1'
expect 1 'a failed commit after the fork' 'published y 2 b2 a1' 'commit-failed y 3 b3' 'published y 3 b3 b2'
expect 0 'a new branch after L1 has dropped a block' 'dropped-by-l1 a1' 'published y 1 b1 a0' 'published y 2 b2 b1'
expect 0 'a drop that is told later' 'published y 2 b2 a1' 'published y 3 b3 b2' 'dropped-by-l1 a2'
expect 0 'a dropped branch that still grows' 'dropped-by-l1 a2' 'published y 2 b2 a1' 'published x 3 a3 a2' 'published y 3 b3 b2'
expect 0 'a second, deeper drop' 'dropped-by-l1 a2' 'published y 2 b2 a1' 'dropped-by-l1 a1' 'published y 1 c1 a0' 'published y 2 c2 c1'
expect 0 'a new branch that begins with unpublished blocks' 'dropped-by-l1 a1' 'published y 3 b3 b2'
expect 0 'such a branch is dropped too' 'dropped-by-l1 a1' 'published y 2 b2 b1' 'dropped-by-l1 b2'
expect 1 'two rivals on one unpublished, dropped block' 'dropped-by-l1 a3' 'published x 4 a4 a3' 'published y 4 b4 a3'
expect 0 'a dropped block that was never published' 'dropped-by-l1 a3' 'published x 4 a4 a3' 'published y 3 b3 a2' 'published y 4 b4 b3'
expect 1 'two rivals on the new branch' 'dropped-by-l1 a2' 'published y 2 b2 a1' 'published z 2 c2 a1'
expect 1 'two rivals on the dropped branch' 'published y 2 b2 a1' 'dropped-by-l1 a1'
expect 1 'a branch that parts below the dropped block' 'dropped-by-l1 a2' 'published y 1 b1 a0'
expect 1 'an unpublished rival below the dropped block' 'dropped-by-l1 a2' 'published y 2 b2 b1'
expect 2 'a drop without a hash' 'dropped-by-l1'
expect 2 'an unknown risk' 'risk luck'
expect 2 'a bad number' 'published y 3x a3 a2'
exit "$failed"
