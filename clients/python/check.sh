#!/bin/sh
# Checks the format, the lint rules and the types of the Python client. Then tests it with the ConcordKV of this
# checkout, which must be built, and with the etcd that the first argument or the PATH names.
# AMOUNT=sample leaves out etcd. With the argument `--lint`, it runs no tests.
set -eu
cd "$(dirname "$0")"
etcd=${1:-$(command -v etcd || true)}
[ "${AMOUNT:-full}" = full ] || etcd=
work=$(cd ../.. && pwd)/target/python
tools=$work/tools
if ! cmp -s requirements-test.txt "$tools/installed.txt"; then
  python3 -m venv "$tools"
  "$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile -r requirements-test.txt
  cp requirements-test.txt "$tools/installed.txt"
fi
if ! cmp -s requirements-oldest.txt "$work/oldest/installed.txt"; then
  rm -rf "$work/oldest"
  "$tools/bin/pip" install --quiet --disable-pip-version-check --no-compile --no-warn-conflicts \
    --target "$work/oldest" -r requirements-oldest.txt
  cp requirements-oldest.txt "$work/oldest/installed.txt"
fi
PATH=$tools/bin:$PATH
python hatch_build.py
ruff format --check --no-cache . ../../examples/failover/counter.py ../../bench/breadth
ruff check --no-cache . ../../examples/failover/counter.py ../../bench/breadth
mypy
(cd ../../bench/breadth && mypy .)
old=$(../released.sh)
python tests/released.py "$old"
[ "${1:-}" != --lint ] || exit 0
driver="env PYTHONPATH='$PWD/src' '$tools/bin/python' '$PWD/tests/driver.py'"
export CONCORD_TEST_SERVER=''
pytest -q
PYTHONPATH=$work/oldest pytest -q tests/test_readme.py tests/test_queries.py
../with-standby.sh pytest -q tests/test_standby.py
../contract/check.sh "$driver"
if [ -n "$etcd" ]; then
  CONCORD_TEST_SERVER=$etcd
  pytest -q
  ../contract/check.sh "$driver"
fi
