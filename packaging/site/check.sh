#!/bin/sh
# Checks the format, the lint rules and the types of the site's generator. Then tests it, and opens target/site in Chromium.
# With the argument `--lint`, it runs no tests. Other arguments go to pytest.
set -eu
cd "$(dirname -- "$0")"
. ./tools.sh
tools=$(cd ../.. && pwd)/target/site-test-tools
install_tools "$tools" requirements-test.txt
install_modules "$PWD"
PATH=$tools/bin:$PWD/node_modules/.bin:$PATH
ruff format --quiet --check --no-cache .
ruff check --quiet --no-cache .
mypy --no-error-summary
tsc
biome ci --error-on-warnings --colors=off
[ "${1:-}" != --lint ] || exit 0
python -B -m pytest "$@"
