#!/bin/sh
# Prints the folders of modules.
#   select.sh --folders [MODULE]    all modules, or those with these names or folders: `raft,mvcc`; all others: `!raft,mvcc`
#   select.sh --changed [BASE]      the modules with changes since BASE, for `mvn -pl`. Without it: those with uncommitted changes,
#                                   or else those of the last commit.
#   select.sh --dependents FOLDERS  the other modules that use one of these. It needs `make build-tests`.
set -eu
cd "$(dirname "$0")/.."
modules=$(for pom in */pom.xml */*/pom.xml; do
  case $pom in examples/* | packaging/* | target/* | plugins/pom.xml) ;; *) echo "${pom%/pom.xml}" ;; esac
done)

if [ "$1" = --folders ]; then
  names=${2:-!}
  named=$(for each in $(echo "${names#!}" | tr , ' '); do
    case $each in client) name=java ;; plugin) name=api ;; *) name=${each%/} ;; esac
    echo "$modules" | grep -x "\(.*/\)\?$name" || {
      echo "there is no module $each. The modules are: $(echo "$modules" | paste -sd ' ' -)" >&2
      exit 1
    }
  done)
  case $names in '!'*) echo "$modules" | grep -vxF "$named" ;; *) echo "$modules" | grep -xF "$named" ;; esac
  exit
fi

if [ "$1" = --dependents ]; then
  for module in $(echo "$modules" | grep -vxF "$(echo "$2" | tr , '\n')"); do
    if grep -qsF "$(echo "$2" | tr , '\n' | sed "s|.*|$(pwd -P)/&/target/|")" "$module/target/test-classpath"; then echo "$module"; fi
  done | paste -sd , -
  exit
fi

# Changes that BASE has gained since the branch began are not those of the branch.
files=$(git diff --name-only --merge-base "${2:-HEAD}" --)$(echo && git ls-files --others --exclude-standard)
[ -n "$files${2:-}" ] || files=$(git diff --name-only HEAD~ -- 2>/dev/null || git ls-files)
# These tests check the manual, the targets and the CI scripts.
if echo "$files" | grep -q -e '\.md$' -e '^\.ci/' -e '^Makefile$' -e '^make/'; then files=$(echo "$files" && echo testing/rules/); fi
folders=$(for module in $modules; do if echo "$files" | grep -q "^$module/"; then echo "$module"; fi; done)
echo "check: changed modules: $(echo "${folders:-none}" | paste -sd ' ' -)" >&2
unchecked=$(echo "$files" | grep -v -e '^$' -e '\.md$' -e "$(echo "$modules" | sed 's|.*|^&/|')" | head -n 5 | paste -sd ' ' -)
if [ -n "$unchecked" ]; then
  echo "check: only  .ci/run  and its groups check files outside the Java modules, such as: $unchecked" >&2
fi
echo "$folders" | paste -sd , -
