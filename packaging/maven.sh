#!/bin/sh
# Makes the new directory $1: a Maven repository with the Java client, the starter, the module for JUnit, the embedded
# store, their parts, and the sources of each.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
version=$(sed -n 's#^  <version>\(.*\)</version>#\1#p' "$root/pom.xml")
time=$(sed -n 's#.*<project.build.outputTimestamp>\(.*\)</.*#\1#p' "$root/pom.xml")
jar=$("$root/bin/find-jdk")/bin/jar
mkdir "$1"

publish() { # FILE ARTIFACT ENDING
  [ -r "$1" ] || { echo "$1 is not built yet: run  make dist  in $root" >&2; exit 1; }
  folder=$repository/io/concordkv/$2/$version
  mkdir -p "$folder"
  cp "$1" "$folder/$2-$version$3"
  sha1sum <"$1" | cut -d ' ' -f 1 >"$folder/$2-$version$3.sha1"
}

publish_sources() { # DIRECTORY ARTIFACT
  packed=$1/target/sources.jar name=$2 generated=$1/target/generated-sources/protobuf
  set -- -C "$1/src/main/java" .
  [ ! -d "$generated" ] || set -- "$@" -C "$generated" .
  "$jar" --create --no-manifest --date="$time" --file="$packed" "$@"
  publish "$packed" "$name" -sources.jar
}

repository=$1
publish "$root/pom.xml" concordkv .pom
for module in proto lib/tls clients/java clients/junit clients/spring lib/base lib/storage lib/embedded; do
  artifact=$(sed -n 's#^  <artifactId>\(.*\)</artifactId>#\1#p' "$root/$module/pom.xml")
  publish "$root/$module/pom.xml" "$artifact" .pom
  publish "$root/$module/target/$artifact-$version.jar" "$artifact" .jar
  publish_sources "$root/$module" "$artifact"
done
chmod -R u=rwX,go=rX "$repository"
