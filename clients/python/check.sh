#!/bin/sh
# Checks the format, the lint rules and the types of the Python client. Then tests it with the ConcordKV of this
# checkout, which must be built, and with the etcd that the first argument or the PATH names.
set -eu
cd "$(dirname "$0")"
etcd=${1:-$(command -v etcd || true)}
tools=$(cd ../.. && pwd)/target/python/tools
if ! cmp -s requirements-test.txt "$tools/installed.txt"; then
  python3 -m venv "$tools"
  "$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile -r requirements-test.txt
  cp requirements-test.txt "$tools/installed.txt"
fi
PATH=$tools/bin:$PATH
python hatch_build.py
ruff format --check --no-cache . ../../examples/failover/counter.py
ruff check --no-cache . ../../examples/failover/counter.py
mypy
CONCORD_TEST_SERVER='' pytest -q
../with-standby.sh pytest -q tests/test_standby.py
[ -z "$etcd" ] || CONCORD_TEST_SERVER=$etcd pytest -q
