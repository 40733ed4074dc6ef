#!/bin/sh
# Runs the mutation tester PIT on the area $1 of areas.txt, or on all areas, and lists the mutants that survive.
# `make mutation` first compiles the modules, and writes target/test-classpath in each of them.
# CLASSES and TESTS replace the lists of the area. THREADS is the number of JVMs that run tests; the default is 1.
# A test that is TIMEOUT_MILLIS slower than twice its usual time counts as an endless loop; the default is 4000.
set -eu
cd "$(dirname "$0")/../.."
root=$PWD
out=$root/target/mutation
JAVA_HOME=$(bin/find-jdk)
export JAVA_HOME

areas=$(grep "^${1:-[a-z]*} " testing/mutation/areas.txt) || {
  echo "unknown area: $1. The areas are in testing/mutation/areas.txt" >&2
  exit 2
}

if [ -z "$(find "$out/lib" -prune -newer testing/mutation/pit.xml -newer pom.xml 2>/dev/null)" ]; then
  rm -rf "${out:?}/lib"
  MAVEN_OPTS=${MAVEN_OPTS---sun-misc-unsafe-memory-access=allow} ${MVN:-mvn} -B -q -f testing/mutation/pit.xml dependency:copy-dependencies -DoutputDirectory="$out/lib" \
    -Djunit.version="$(sed -n 's|.*<junit.version>\(.*\)</junit.version>|\1|p' pom.xml)"
fi

qualified() { echo "$1" | sed 's/[^,][^,]*/io.concordkv.&,io.concordkv.&$*/g'; }

# The lists contain patterns for PIT.
set -f
echo "$areas" | while read -r area module tests classes; do
  report=$out/$area
  rm -rf "$report"
  mkdir -p "$report"
  code=$root/${module%:*} module=${module#*:}
  target=$root/$module/target
  { printf '%s\n' "$code/target/classes" "$target/test-classes" "$target/classes"; tr : '\n' <"$target/test-classpath"; } >"$report/classpath"
  (
    cd "$module"
    "$JAVA_HOME/bin/java" -Xmx512m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$out/lib/*" \
      org.pitest.mutationtest.commandline.MutationCoverageReport \
      --classPathFile "$report/classpath" --mutableCodePaths "$code/target/classes" --sourceDirs "$code/src/main/java" \
      --targetClasses "$(qualified "${CLASSES:-$classes}")" --targetTests "$(qualified "${TESTS:-$tests}")" \
      --excludedGroups long --threads "${THREADS:-1}" --timeoutFactor 2 --timeoutConst "${TIMEOUT_MILLIS:-4000}" \
      --jvmArgs "-Xmx512m,-XX:+UseSerialGC,-XX:TieredStopAtLevel=1,--enable-native-access=ALL-UNNAMED,-Dconcord.root=$root" \
      --reportDir "$report" --outputFormats CSV,HTML
  ) >"$report/log" 2>&1 </dev/null || { echo "$area: PIT failed, see $report/log" >&2; exit 1; }

  # The columns are file, class, mutator, method, line, status and the test that failed.
  sort -t, -k1,1 -k5,5n "$report/mutations.csv" | awk -F, -v area="$area" -v page="$report/index.html" '
    $6 == "SURVIVED" || $6 == "NO_COVERAGE" { sub(/.*\./, "", $3); print $1 ":" $5, $4, $3, $6; survivors++ }
    $6 == "TIMED_OUT" { late++ }
    END { printf "%s: %d mutants, %d survived, %d timed out, see %s\n", area, NR, survivors, late, page }'
done
