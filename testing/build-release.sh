#!/bin/sh
# Builds the server and the command of an older commit in the user's cache, and prints the directory.
# All checkouts reuse an existing build. Only bin/ and the jars stay.
# MVN may name Maven with further options.
set -eu

if [ $# -ne 1 ] || [ -z "$1" ]; then
  echo "usage: testing/build-release.sh COMMIT" >&2
  exit 2
fi
cd "$(dirname "$0")/.."
if ! commit=$(git rev-parse --quiet --verify --short=8 --end-of-options "$1^{commit}" 2>/dev/null); then
  echo "The Git history of this checkout lacks the commit $1. In a shallow clone, run: git fetch --unshallow" >&2
  exit 1
fi
releases=${XDG_CACHE_HOME:-$HOME/.cache}/concordkv/releases
release=$releases/$commit

if [ ! -d "$release" ]; then
  JAVA_HOME=$(bin/find-jdk)
  mkdir -p "$releases"
  work=$(mktemp -d "$release.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  trap 'exit 1' HUP INT TERM
  echo "building $commit ..." >&2
  mkdir "$work/source" "$work/release"
  git archive --output="$work/source.tar" "$commit"
  tar -xf "$work/source.tar" -C "$work/source"
  # A single build ends before the optimizing compiler pays off.
  MAVEN_OPTS=${MAVEN_OPTS--XX:+UseSerialGC -XX:TieredStopAtLevel=1 --sun-misc-unsafe-memory-access=allow}
  export JAVA_HOME MAVEN_OPTS
  # shellcheck disable=SC2086 # MVN may have options
  (cd "$work/source" && nice ${MVN:-mvn} -B -ntp -q -Dmaven.test.skip=true -pl :cli -am package) >&2
  mkdir -p "$work/release/cli/target"
  mv "$work/source/bin" "$work/release"
  mv "$work/source/cli/target/concord.jar" "$work/source/cli/target/lib" "$work/release/cli/target"
  [ -d "$release" ] || mv "$work/release" "$release"
fi
echo "$release"
