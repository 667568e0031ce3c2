#!/bin/sh
# Writes runs.txt and maps.txt with the code of commit 909014db.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git -C "$here/../../../.." archive 909014db | tar -x -C "$old"
cd "$old/actors/actorstest"
cp testdata/c212614d/*_test.go testdata/b8f22ad1/*_test.go .
RUNS="$old/runs.txt" MAPS="$here/maps.txt" go test -run '^TestWrite(Runs|Maps)$' .
# Only b8f22ad1 parks these two.
grep -v -e '^too large' -e '^overdue' "$old/runs.txt" >"$here/runs.txt"
