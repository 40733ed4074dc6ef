#!/bin/sh
# Unpacks the clients and .proto files of the last release, which is FROM in the Makefile, and prints their directory.
set -eu
cd "$(dirname "$0")/.."
release=$(sed -n 's/^FROM ?= //p' Makefile)
if ! git merge-base --is-ancestor "$release" HEAD; then
  echo "The Git history of this checkout lacks the release $release. In a shallow clone, run: git fetch --unshallow" >&2
  exit 1
fi
directory=$PWD/target/released/$release
if [ ! -d "$directory" ]; then
  mkdir -p target/released
  work=$(mktemp -d "$directory.XXXXXX")
  git archive --output="$work/source.tar" "$release" proto examples/failover \
    clients/cpp clients/go clients/python clients/typescript
  tar -xf "$work/source.tar" -C "$work"
  # Linters run in parallel, so another one may have been faster.
  mv -T "$work" "$directory" 2>/dev/null || { rm -r "$work" && [ -d "$directory" ]; }
fi
echo "$directory"
