#!/bin/sh
# Writes runs.txt with the code of commit b8f22ad1.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
old=$(mktemp -d)
trap 'rm -rf "$old"' EXIT
git -C "$here/../../../.." archive b8f22ad1 | tar -x -C "$old"
cd "$old/actors/actorstest"
cp "$here/../../released_program_test.go" "$here"/*_test.go .
RUNS="$here/runs.txt" go test -run '^TestWriteRuns$' .
