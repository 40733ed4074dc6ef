#!/bin/sh
# Checks the types, the lint rules, the format and the package of the TypeScript client. Then tests it with the
# ConcordKV of this checkout, which must be built, and with the etcd that the first argument or the PATH names.
# AMOUNT=sample leaves out etcd. With the argument `--lint`, it runs no tests.
set -eu
cd "$(dirname "$0")"
command -v npm >/dev/null || { echo "The TypeScript client needs Node 26 or newer, with npm." >&2; exit 1; }
etcd=${1:-$(command -v etcd || true)}
[ "${AMOUNT:-full}" = full ] || etcd=
if ! cmp -s package-lock.json node_modules/installed-lock.json; then
  npm ci --ignore-scripts --no-audit --no-fund --loglevel=error
  cp package-lock.json node_modules/installed-lock.json
fi
PATH=$PWD/node_modules/.bin:$PATH
rm -rf build
npm run --silent prepack
tsc -p test
biome ci --error-on-warnings --colors=off
publint --strict
old=$(../released.sh)
remedy='Break a documented name only where users gain, with the upgrade step in the changelog.'
buf breaking ../../proto/src/main/protobuf --against "$old/proto/src/main/protobuf" ||
  { echo "The .proto files break the API of the last release. $remedy" >&2; exit 1; }
node test/released.mjs "$old" || { echo "The TypeScript client breaks the API of the last release. $remedy" >&2; exit 1; }
[ "${1:-}" != --lint ] || exit 0
CONCORD_TEST_SERVER='' node --test-reporter=spec build/all.js
../with-standby.sh node --test-reporter=spec build/standby.js
CONCORD_TEST_SERVER='' ../contract/check.sh "node '$PWD/build/driver.js'"
[ -n "$etcd" ] || exit 0
export CONCORD_TEST_SERVER="$etcd"
node --test-reporter=spec build/all.js
../contract/check.sh "node '$PWD/build/driver.js'"
