#!/bin/sh
# Prints the bill of materials $1, together with the libraries that are linked into netty-tcnative's jar $2.
# Maven knows only the jar. Its manifest has their versions.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp "$2" "$work/native.jar"
(cd "$work" && "$("$root/bin/find-jdk")/bin/jar" --extract --file native.jar META-INF/MANIFEST.MF)

component() { # NAME PACKAGE MANIFEST_KEY
  version=$(tr -d '\r' <"$work/META-INF/MANIFEST.MF" | sed -n "s/^$3: //p")
  [ -n "$version" ] || { echo "the manifest of netty-tcnative has no $3: update packaging/bom.sh" >&2; exit 1; }
  cat <<END
    {
      "type" : "library",
      "bom-ref" : "pkg:generic/$2@$version",
      "name" : "$1",
      "version" : "$version",
      "description" : "Statically linked into netty-tcnative-boringssl-static",
      "licenses" : [ { "license" : { "id" : "Apache-2.0" } } ],
      "purl" : "pkg:generic/$2@$version"
    },
END
}

component BoringSSL boringssl BoringSSL-Revision >"$work/components"
component APR apr Apr-Version >>"$work/components"
list='^  "components" : \[$'
grep -q "$list" "$1" || { echo "$1 has no list of components in the expected layout: update packaging/bom.sh" >&2; exit 1; }
sed "/$list/r $work/components" "$1"
