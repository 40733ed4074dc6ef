#!/bin/sh
# Writes the Javadoc of the API in java-api.txt to the new directory $1. A broken reference fails it.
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
while read -r module package types; do
  case $module in '#'* | '') continue ;; esac
  classpath=$classpath$module/target/classes:
  folder=$module/src/main/java/io/concordkv/$(echo "$package" | tr . /)
  if [ -z "$types" ]; then
    set -- "$@" "$folder"/*.java
  else
    for type in package-info $types; do
      set -- "$@" "$folder/$type.java"
    done
  fi
done <packaging/java-api.txt

"$(bin/find-jdk)/bin/javadoc" -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 -quiet -notimestamp --no-fonts -encoding UTF-8 \
  -Xdoclint:reference -noqualifier 'io.concordkv.proto.*:com.google.protobuf' -windowtitle "$title" -doctitle "$title" \
  -classpath "$classpath$(cat "$libraries"):cli/target/lib/*" -d "$out" "$@"
chmod -R u=rwX,go=rX "$out"
