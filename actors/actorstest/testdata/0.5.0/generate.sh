#!/bin/sh
# Writes runs.txt and maps.txt with the code of release 0.5.0.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
root=$here/../../../..
commit=$(grep '^0.5.0 ' "$root/internal/dev/released/releases.txt" | cut -d ' ' -f 2)
git -C "$root" archive "$commit" | tar -x -C "$old"
cd "$old/actors/actorstest"
cp testdata/*/*_test.go .
RUNS="$old/runs.txt" MAPS="$here/maps.txt" go test -run '^TestWrite(Runs|Maps)$' .
# Only 0.3.0 parks these two.
grep -v -e '^too large' -e '^overdue' "$old/runs.txt" >"$here/runs.txt"
