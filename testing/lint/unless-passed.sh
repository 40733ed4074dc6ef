#!/bin/sh
# Usage: unless-passed.sh VERSION PATTERNS COMMAND...
# Runs a slow linter, unless the same command has passed on this machine with the same input. The input is the text
# VERSION and the files below the current directory that match the Git pathspecs PATTERNS. Without Git, it always runs.
set -euf
version=$1 patterns=$2
shift 2
records=${XDG_CACHE_HOME:-$HOME/.cache}/concordkv/lint

input_hash() {
  # shellcheck disable=SC2086 # one argument for each pattern
  files=$(git ls-files --cached --others --exclude-standard -- $patterns | LC_ALL=C sort) && [ -n "$files" ] &&
    contents=$(printf '%s\n' "$files" | git hash-object --stdin-paths) &&
    printf '%s\n' "$version" "$@" "$files" "$contents" | git hash-object --stdin
}

before=$(input_hash "$@" 2>/dev/null) || exec "$@"
if [ -e "$records/$before" ]; then
  echo "lint: $1 has passed with these files before; to run it again, delete $records"
  exit 0
fi
"$@"
# A file may have changed while the linter ran.
[ "$(input_hash "$@")" != "$before" ] || { mkdir -p "$records" && touch "$records/$before"; } || true
