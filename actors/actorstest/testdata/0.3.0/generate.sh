#!/bin/sh
# Writes runs.txt with the code of release 0.3.0.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
root=$here/../../../..
commit=$(grep '^0.3.0 ' "$root/internal/dev/released/releases.txt" | cut -d ' ' -f 2)
git -C "$root" archive "$commit" | tar -x -C "$old"
cd "$old/actors/actorstest"
cp "$here/../../released_program_test.go" "$here"/*_test.go .
RUNS="$here/runs.txt" go test -run '^TestWriteRuns$' .
