#!/bin/sh
# Lints and tests the Go client: with the ConcordKV of this checkout, which must be built, and with the etcd
# that the first argument or the PATH names. It needs Go. With a C compiler, it also searches for data races.
# AMOUNT=sample leaves out etcd and that search, which needs a second build of all libraries.
# With the argument `--lint`, it only lints.
set -eu
cd "$(dirname "$0")"

unformatted=$(gofmt -l .)
if [ -n "$unformatted" ]; then
  echo "run  gofmt -w clients/go  to format these files:" "$unformatted" >&2
  exit 1
fi
nice go vet ./...
nice go run honnef.co/go/tools/cmd/staticcheck@v0.8.2 ./...

# apidiff prints incompatible changes, but its exit code is 0.
apidiff() { nice go run golang.org/x/exp/cmd/apidiff@v0.0.0-20261211212107-2c960c75c82f -m "$@"; }
module=$(go list -m)
old=$(../released.sh)
(cd "$old/clients/go" && apidiff -w api "$module")
breaks=$(apidiff -incompatible "$old/clients/go/api" "$module" 2>"$old/apidiff.log") ||
  { cat "$old/apidiff.log" >&2 && exit 1; }
# The changelog has the upgrade step for this break.
breaks=$(printf '%s' "$breaks" | sed '/(\*Client)\.PutMany: changed from .* \[\]PutResult to .* (\[\]PutResult, error)$/d')
[ -z "$breaks" ] ||
  { printf '%s\n' "$breaks" "The Go client breaks the API of the last release. Break a documented name only where users gain, with the upgrade step in the changelog." >&2 && exit 1; }
[ "${1:-}" != --lint ] || exit 0

etcd=$(command -v "${1:-etcd}") || etcd=
if [ -n "${1:-}" ] && [ -z "$etcd" ]; then
  echo "there is no program $1" >&2
  exit 1
fi
race=
[ "$(go env CGO_ENABLED)" = 0 ] || race=-race
[ "${AMOUNT:-full}" = full ] || race='' etcd=''

# Compilers would starve the servers of running tests. Those mostly wait, so both runs share the processors.
nice go test $race -c -o /dev/null ./...
logs=$(mktemp -d)
trap 'rm -rf "$logs"' EXIT
if [ -n "$etcd" ]; then
  CONCORD_TEST_SERVER=$etcd go test $race -count=1 -timeout=15m ./... >"$logs/etcd" 2>&1 &
  other=$!
fi
failed=0
echo "with ConcordKV:"
CONCORD_TEST_SERVER='' go test $race -count=1 -timeout=15m ./... || failed=1
if [ -n "$etcd" ]; then
  wait "$other" || failed=1
  echo "with $etcd:"
  cat "$logs/etcd"
fi
../with-standby.sh go test $race -count=1 ./internal/standby || failed=1
go build $race -o "$logs/driver" ./internal/driver
CONCORD_TEST_SERVER='' ../contract/check.sh "'$logs/driver'" || failed=1
[ -z "$etcd" ] || CONCORD_TEST_SERVER=$etcd ../contract/check.sh "'$logs/driver'" || failed=1
exit "$failed"
