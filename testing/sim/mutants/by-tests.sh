#!/bin/sh
# Plants each bug whose patch has a line `Test:`, and expects that this test class fails. $1 lists rows, as in
# T7,K4; empty: all. `make mutants-by-tests` first compiles the tests. The sources of the checkout stay unchanged.
set -eu
cd "$(dirname "$0")/../../.."
root=$PWD
home=$(bin/find-jdk)
out=$root/target/mutants
rm -f "$out"/*.passed

header() { sed -n "s/^$1: //p" "$patch"; }

# Runs the test class with the classes in the directory $1 before all others. The exit code 1 means failed tests.
run() (
  cd "$module"
  timeout 600 "$home/bin/java" -Xmx1g -XX:+UseSerialGC --enable-native-access=ALL-UNNAMED -Dconcord.root="$root" \
    -Dconcord.repetitions=full -cp "$1:$classes:$out/junit-platform-console-standalone.jar" org.junit.platform.console.ConsoleLauncher \
    execute --select-class="$class" --fail-if-no-tests --details=summary --disable-ansi-colors
)

count=0 survivors=0
for patch in testing/sim/mutants/*.patch; do
  test=$(header Test) name=$(basename "$patch" .patch)
  [ -n "$test" ] || continue
  case ,${1:-}, in ,, | *,"$(header Row)",*) ;; *) continue ;; esac
  source=$(find ./*/src/test ./*/*/src/test -name "$test.java")
  module=${source%%/src/*}
  class=$(echo "${source#*/src/test/java/}" | sed 's/\.java$//' | tr / .)
  classes=$root/$module/target/test-classes:$root/$module/target/classes:$(cat "$module/target/test-classpath")
  if [ ! -e "$out/$test.passed" ]; then
    run "$out/none" >"$out/$test.log" 2>&1 || { echo "$test fails without a planted bug: $out/$test.log" >&2; exit 1; }
    : >"$out/$test.passed"
  fi

  copy=$out/$name
  rm -rf "$copy"
  sed -n 's|^--- a/||p' "$patch" | while read -r file; do
    mkdir -p "$copy/$(dirname "$file")"
    cp "$file" "$copy/$file"
  done
  patch --silent -p1 -d "$copy" <"$patch"
  find "$copy" -name '*.java' -exec "$home/bin/javac" -nowarn -d "$copy/classes" -cp "$classes" {} +

  count=$((count + 1))
  if ! run "$copy/classes" >"$copy/log" 2>&1 && grep -q '[1-9][0-9]* tests failed' "$copy/log"; then
    echo "$name: noticed by $test"
  else
    echo "$name: SURVIVES $test, see $copy/log"
    survivors=$((survivors + 1))
  fi
done
echo "$count mutants, $survivors survived"
[ "$count" -gt 0 ] && [ "$survivors" -eq 0 ]
