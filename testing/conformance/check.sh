#!/bin/sh
# Lints this module, and runs its checkers: against the ConcordKV of this checkout, which must be built, and then against
# the etcd that the first argument names. AMOUNT=sample runs fewer workloads and faults. It needs Linux and Go.
# With the argument `--lint`, it only checks the format: `go vet` has to compile all imported packages.
set -eu
etcd=
if [ -n "${1:-}" ] && [ "$1" != --lint ]; then
  etcd=$(command -v "$1") || { echo "there is no program $1" >&2 && exit 1; }
  case $etcd in /*) ;; *) etcd=$PWD/$etcd ;; esac
fi
cd "$(dirname "$0")"

unformatted=$(gofmt -l .)
if [ -n "$unformatted" ]; then
  echo "run  gofmt -w testing/conformance  to format these files:" "$unformatted" >&2
  exit 1
fi
[ "${1:-}" != --lint ] || exit 0

# The checkers import about 900 packages. Optimizing them would take longer than the tests. The standard library keeps
# its usual flags, so that other Go builds share it, and so does the search for a linearization.
go_quickly() {
  command=$1
  shift
  nice go "$command" '-gcflags=all=-N -l -dwarf=false' -gcflags=std= -gcflags=github.com/anishathalye/porcupine= \
    -gcflags=go.etcd.io/etcd/tests/v3/robustness/model= "$@"
}
export GOGC=400
go_quickly test -vet=off -c -o target/conformance.test
go_quickly vet .

short=false
if [ "${AMOUNT:-full}" != full ]; then
  short=true
  # The members live too briefly to gain from the optimizing compiler.
  export CONCORD_JAVA_OPTS="-XX:TieredStopAtLevel=1 ${CONCORD_JAVA_OPTS:-}"
fi
run() {
  echo "with ${1:-ConcordKV}:"
  result=0
  CONCORD_TEST_SERVER=$1 target/conformance.test -test.v -test.short=$short -test.timeout=60m >"target/$2.log" 2>&1 || result=1
  if [ "$result" = 0 ]; then
    grep -aE '^--- |^=== RUN +Test[A-Za-z]+(Valid|Bugs)/|_test.go:[0-9]+: (checked|caught|attempt|[0-9]+ run)' "target/$2.log" |
      sed -E 's/^=== RUN +/  /; s/[a-z]+_test.go:[0-9]+: //'
  else
    grep -avE '^ *(--- PASS|=== (RUN|PAUSE|CONT)|feature_gate.go)' "target/$2.log"
  fi
  echo "the whole output is in testing/conformance/target/$2.log"
  return "$result"
}
failed=0
run '' concordkv || failed=1
[ -z "$etcd" ] || run "$etcd" etcd || failed=1
exit "$failed"
