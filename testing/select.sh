#!/bin/sh
# Marks the modules whose tests a build with -Dselected runs, and prints their folders for `mvn -pl`.
#   select.sh MODULE            one module, by its name or its folder
#   select.sh --changed [BASE]  the modules with changes since BASE. Without it: those with uncommitted changes, or else
#                               those of the last commit. Their classes are deleted, so that the linter sees all of them.
set -eu
cd "$(dirname "$0")/.."
rm -f ./*/target/selected ./*/*/target/selected
modules=$(for pom in */pom.xml */*/pom.xml; do
  case $pom in examples/* | packaging/* | target/* | plugins/pom.xml) ;; *) echo "${pom%/pom.xml}" ;; esac
done)

if [ "$1" = --changed ]; then
  files=$(git diff --name-only "${2:-HEAD}" --)$(echo && git ls-files --others --exclude-standard)
  [ -n "$files${2:-}" ] || files=$(git diff --name-only HEAD~ --)
  folders=$(for module in $modules; do if echo "$files" | grep -q "^$module/"; then echo "$module"; fi; done)
  for folder in $folders; do rm -rf "$folder/target/classes" "$folder/target/test-classes"; done
  echo "check: changed modules: $(echo "${folders:-none}" | paste -sd ' ' -)" >&2
  if echo "$files" | grep -qx -e pom.xml -e Makefile -e plugins/pom.xml; then
    echo "check: the build itself has changed, which only  make test lint  checks" >&2
  fi
else
  case $1 in client) name=java ;; plugin) name=api ;; *) name=${1%/} ;; esac
  folders=$(echo "$modules" | grep -x "\(.*/\)\?$name") || {
    echo "there is no module $1. The modules are: $(echo "$modules" | paste -sd ' ' -)" >&2
    exit 1
  }
fi

for folder in $folders; do mkdir -p "$folder/target" && : >"$folder/target/selected"; done
echo "$folders" | paste -sd , -
