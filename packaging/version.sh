#!/bin/sh
# Sets the version of all components to $1, such as 1.2.0 or 1.2.1-SNAPSHOT. Only Maven versions get the suffix.
# Without an argument, it checks that all components have the version of pom.xml, and prints it.
set -eu
CDPATH='' cd -- "$(dirname -- "$0")/.."
mode=${1+set}
version=${1-$(sed -n 's#^  <version>\(.*\)</version>#\1#p' pom.xml)}
plain=${version%-SNAPSHOT}
number='(0|[1-9][0-9]*)'
any="$number\.$number\.$number(-SNAPSHOT)?"
printf %s "$version" | grep -qzxE "$any" || { echo "'$version' is not a version: use one like 1.2.0 or 1.2.1-SNAPSHOT" >&2; exit 1; }
status=0

# Sets or checks each version that follows the regular expression PREFIX, which may span lines.
place() { # VERSION PREFIX FILE...
  wanted=$1 prefix=$2
  shift 2
  files=$(grep -lzE "($prefix)$any" "$@" | grep -v '^target/') ||
    { echo "no version follows '$prefix' any more: correct packaging/version.sh" >&2; status=1; }
  edit="s#($prefix)$any#\1$wanted#g"
  for file in $files; do
    if sed -zE "$edit" "$file" | cmp -s - "$file"; then
      continue
    elif [ "$mode" = set ]; then
      sed -i -zE "$edit" "$file"
    else
      echo "$file does not have version $wanted: run  packaging/version.sh $version" >&2
      status=1
    fi
  done
}

set -- ./*.md docs/*.md docs/*/*.md clients/*/README.md examples/*/README.md packaging/README.md
place "$version" '>io\.concordkv</groupId>\s*<artifactId>[a-z-]+</artifactId>\s*<version>' pom.xml [a-z]*/pom.xml [a-z]*/*/pom.xml "$@"
place "$version" '<concord\.version>' examples/*/pom.xml
place "$version" 'io\.concordkv:[a-z-]+:' "$@"
place "$plain" 'project\(concordkv VERSION ' clients/cpp/CMakeLists.txt
place "$plain" '\sversion = "' clients/python/pyproject.toml
place "$plain" '"@concordkv/client",\s*"version": "' clients/typescript/package.json
place "$plain" '"@concordkv/client",\s*"version": "' clients/typescript/package-lock.json
place "$plain" '\sversion: ' deploy/helm/concordkv/Chart.yaml
place "$plain" 'appVersion: ' deploy/helm/concordkv/Chart.yaml
place "$plain" 'concordkv-client-|/concordkv:|name: concordkv, version: ' "$@"

[ $status -eq 0 ] && echo "$version"
