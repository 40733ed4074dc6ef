#!/bin/sh
# Checks the modules in the folders $1 ... with Error Prone and NullAway. `make lint` builds them and their tests first.
# One compiler gets all modules. Maven would load the checkers again for each module, so they would always run cold.
set -eu
cd "$(dirname "$0")/../.."
jdk=$(bin/find-jdk)
work=testing/lint/target

checks='-Xep:NullAway:ERROR -XepOpt:NullAway:OnlyNullMarked=true -XepOpt:NullAway:JSpecifyMode=false
  -Xep:UnusedVariable:ERROR -Xep:UnusedMethod:ERROR -Xep:DoNotCallSuggester:OFF -Xep:ImmutableEnumChecker:OFF
  -Xep:MissingSummary:OFF -Xep:InvalidLink:OFF -Xep:StringSplitter:OFF'

for module in "$@"; do
  echo "$module/target/classes:$module/target/test-classes:$(cat "$module/target/test-classpath")"
done | tr : '\n' | awk 'NF && !seen[$0]++' | paste -sd : - | sed 's/.*/-cp "&"/' >"$work/options"

# Several modules may have a package, and so its package-info.java. All share one class path, without module-info.java.
for module in "$@"; do
  for kind in main test; do
    [ ! -d "$module/src/$kind/java" ] || find "$module/src/$kind/java" -name '*.java' ! -name module-info.java
  done
done | awk -F '/src/[a-z]+/java/' '$2 !~ /package-info.java$/ || !seen[$2]++' >"$work/sources"
[ -s "$work/sources" ] || exit 0
echo "lint: $(wc -l <"$work/sources") files"
# shellcheck disable=SC2046,SC2086,SC2116 # the lists are split into words
"$jdk/bin/javac" $(sed -n 's/^--add/-J&/p' .mvn/jvm.config) -J-XX:+UseSerialGC -J-Xmn512m -J-Xms2g -J-Xmx4g \
  --release 25 -encoding UTF-8 -parameters -proc:none -Werror -Xmaxwarns 1000 -d "$work/classes" \
  -XDcompilePolicy=simple --should-stop=ifError=FLOW --should-stop=ifNoError=FLOW -XDaddTypeAnnotationsToSymbol=true \
  -processorpath "$(cat "$work/checkers")" "-Xplugin:ErrorProne $(echo $checks)" "@$work/options" "@$work/sources"
