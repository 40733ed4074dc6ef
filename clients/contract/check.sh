#!/bin/sh
# Runs the contract with the driver that the shell command $1 starts. Further arguments are options of pytest. The servers
# are those of this checkout, which must be built, or the etcd that CONCORD_TEST_SERVER names.
# With the argument `--lint`, it only lints the contract.
set -eu
[ $# -gt 0 ] || { echo "usage: $0 COMMAND [PYTEST OPTION...]" >&2; exit 2; }
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd -P)
tools=$here/../../target/contract/tools
mkdir -p "$tools"
# The tests of several clients may run at the same time. The lock lasts until the shell closes the file.
{
  python3 -c 'import fcntl; fcntl.flock(9, fcntl.LOCK_EX)'
  if ! cmp -s "$here/requirements.txt" "$tools/installed.txt"; then
    python3 -m venv "$tools"
    "$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile -r "$here/requirements.txt"
    cp "$here/requirements.txt" "$tools/installed.txt"
  fi
} 9>"$tools/lock"
"$tools/bin/ruff" format --quiet --check --no-cache "$here"
"$tools/bin/ruff" check --quiet --no-cache "$here"
[ "$1" != --lint ] || exit 0
export CONCORD_TEST_DRIVER="$1"
shift
exec "$tools/bin/python" -B -m pytest "$here" "$@"
