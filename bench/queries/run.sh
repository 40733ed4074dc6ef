#!/bin/sh
# Compares answers and speeds with other systems on public data. The arguments are the parts; `lint` checks the scripts.
# It needs Python 3.15, npm, and Debian's postgresql-15-postgis-3 and prometheus. MEMBERS is the size of the cluster.
set -eu
cd "$(dirname -- "$0")"
work=$PWD/../target/queries
export PYTHONDONTWRITEBYTECODE=1 PATH="$work/python/bin:$PATH"
if ! cmp -s requirements.txt "$work/requirements.txt"; then
  python3 -m venv "$work/python"
  pip install --quiet --no-deps -r requirements.txt
  cp requirements.txt "$work"
fi
if [ "$*" = lint ]; then
  pip install --quiet mypy==2.5.0 ruff==0.17.9
  ruff check --no-cache
  ruff format --no-cache --check
  exec mypy --cache-dir "$work/mypy" .
fi
[ $# -gt 0 ] || set -- text geo analytics series load
status=0
for part; do
  python "$part.py" || status=1
done
exit $status
