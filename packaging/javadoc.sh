#!/bin/sh
# Writes the Javadoc of the supported API to the new directory $1. A broken reference fails it.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
libraries=$root/clients/spring/target/javadoc-classpath
[ -r "$libraries" ] || { echo "the starter is not built yet: run  make javadoc  in $root" >&2; exit 1; }
mkdir "$1"
out=$(CDPATH='' cd -- "$1" && pwd -P)
cd "$root"
title="ConcordKV $(sed -n 's#^  <version>\(.*\)</version>#\1#p' pom.xml) API"

classpath=
set --
for module in clients/java clients/junit clients/spring lib/base lib/embedded lib/storage lib/tls plugins/api; do
  classpath=$classpath$module/target/classes:
  # In a module, the packages without this sentence are exactly its exports.
  for package in $(find "$module/src/main/java" -name package-info.java -exec grep -L 'This package is internal' {} + | sort); do
    set -- "$@" "${package%/*}"/*.java
  done
done

"$(bin/find-jdk)/bin/javadoc" -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -quiet -notimestamp --no-fonts -encoding UTF-8 \
  -Xdoclint:reference -noqualifier 'io.concordkv.proto.*:com.google.protobuf' -windowtitle "$title" -doctitle "$title" \
  -classpath "$classpath$(cat "$libraries"):cli/target/lib/*" -d "$out" "$@"
chmod -R u=rwX,go=rX "$out"
