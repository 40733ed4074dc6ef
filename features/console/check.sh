#!/bin/sh
# Checks the types, the lint rules and the format of the console, and runs its tests with a built checkout.
# The arguments go to Playwright: `features/console/check.sh keys` runs the files with this word in their name.
# With the argument `--lint`, it runs no tests.
set -eu
cd "$(dirname -- "$0")"
command -v npm >/dev/null || { echo "The checks of the console need Node 26 or newer, with npm." >&2; exit 1; }
[ -r target/web/schema.ts ] || { echo "The console is not built: run  make build" >&2; exit 1; }
if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
  cp package-lock.json node_modules/installed-lock.json
fi
PATH=$PWD/node_modules/.bin:$PATH
tsc
biome ci --error-on-warnings --colors=off
[ "${1:-}" != --lint ] || exit 0
playwright test "$@"
