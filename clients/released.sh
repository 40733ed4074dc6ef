#!/bin/sh
# Prints the commits whose APIs must stay valid, and unpacks their clients and .proto files in target/released/COMMIT.
# These are the last release, which is FROM in the Makefile, and the last two commits after it that raised .ci/rotation.
# Each submission raises it, so the newer one may belong to the current submission.
set -eu
cd "$(dirname "$0")/.."
release=$(sed -n 's/^FROM ?= //p' Makefile)
if ! git merge-base --is-ancestor "$release" HEAD; then
  echo "The Git history of this checkout lacks the release $release. In a shallow clone, run: git fetch --unshallow" >&2
  exit 1
fi
submissions=$(git log -2 --format=%h "$release..HEAD" -- .ci/rotation)
mkdir -p target/released
for commit in $release $submissions; do
  directory=target/released/$commit
  if [ ! -d "$directory" ]; then
    work=$(mktemp -d "$directory.XXXXXX")
    git archive --output="$work/source.tar" "$commit" proto examples/failover \
      clients/cpp clients/go clients/python clients/typescript
    tar -xf "$work/source.tar" -C "$work"
    # Linters run in parallel, so another one may have been faster.
    mv -T "$work" "$directory" 2>/dev/null || { rm -r "$work" && [ -d "$directory" ]; }
  fi
  echo "$commit"
done
