#!/bin/sh
# Lists the dependencies that have a newer release, for the languages $1 ...; by default for all five.
# A newer release is no failure. It fails only if a tool could not run, or could not reach its registry.
set -u
CDPATH='' cd -- "$(dirname -- "$0")/.." || exit 1
root=$PWD
work=$(mktemp -d) || exit 1
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

# Each of these functions prints one line for each outdated dependency, and its diagnostics as error output.

# Maven only warns if it cannot reach a repository. It also warns if a mirror refuses its optional list of prefixes.
outdated_java() {
  JAVA_HOME=$(bin/find-jdk) || return
  export JAVA_HOME
  "${MVN:-mvn}" -B -ntp -U versions:display-dependency-updates -DprocessDependencyManagement=false \
    '-DdependencyExcludes=io.concordkv:*' -Dversions.outputLineWidth=200 \
    '-Dmaven.version.ignore=(?i).*[.-](alpha|beta|rc|cr|m|ea|preview)[.-]?[0-9]*' >"$work/maven" 2>&1 ||
    { tail -n 30 "$work/maven" >&2 && return 1; }
  ! grep -E 'Could not transfer|[Ff]ail(ed|ure) to transfer|could not be (retrieved|resolved)' "$work/maven" |
    grep -vF .meta/prefixes.txt >&2 || return
  sed -n 's/^\[INFO\]  *\([^ ]*\) \.\.* \(.* -> .*\)/\1 \2/p' "$work/maven" | sort -u
}

# Only the modules that the client links.
outdated_go() {
  cd clients/go || return
  [ "$(go env GOPROXY)" != off ] || { echo "GOPROXY is off" >&2 && return 1; }
  go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}' ./... >"$work/modules" || return
  sort -u "$work/modules" | xargs go list -m -u -f '{{if .Update}}{{.Path}} {{.Version}} -> {{.Update.Version}}{{end}}' || return
  for used in etcd:go.etcd.io/etcd/server/v3 conformance:go.etcd.io/etcd/server/v3 conformance:k8s.io/apiserver; do
    go -C "../../testing/${used%:*}" list -m -u -f "{{if .Update}}$used {{.Version}} -> {{.Update.Version}}{{end}}" "${used#*:}" || return
  done
}

# The client accepts ranges of versions, so this compares the versions of its tests.
# pip only warns if it cannot reach its index.
outdated_python() {
  python3 -m venv "$work/python" || return
  pip=$work/python/bin/pip
  export PIP_DISABLE_PIP_VERSION_CHECK=1
  "$pip" install --quiet --no-compile -r clients/python/requirements-test.txt >&2 || return
  "$pip" list --outdated --exclude=pip --exclude=setuptools >"$work/pip" 2>"$work/pip-errors" ||
    { cat "$work/pip-errors" >&2 && return 1; }
  ! grep -E 'Retrying|Could not fetch' "$work/pip-errors" >&2 || return
  awk 'NR > 2 { print $1, $2, "->", $3 }' "$work/pip"
}

# npm exits with 1 both for an outdated package and for an error, so its output decides.
outdated_typescript() {
  for package in clients/typescript features/console packaging/site; do
    mkdir -p "$work/$package" && cd "$work/$package" &&
      cp "$root/$package/package.json" "$root/$package/package-lock.json" . &&
      npm ci --ignore-scripts --no-audit --no-fund >&2 || return
    # With a cache, npm would use its old entries if it cannot reach the registry.
    npm outdated --json --cache="$work/npm-cache" >outdated.json
    node --eval '
      const found = require("./outdated.json");
      if (found.error) {
        console.error(found.error.summary);
        process.exit(1);
      }
      for (const [name, { current, latest }] of Object.entries(found)) {
        // The tag "latest" can name an older release than ours.
        if (!current || latest.localeCompare(current, "en", { numeric: true }) > 0) {
          console.log(`${name} ${current} -> ${latest} (${process.argv[1]})`);
        }
      }' "$package" || return
  done
}

# The client uses the libraries of the system. This compares them with the lists of the last `apt-get update`.
outdated_cpp() {
  sed -n 's/^need \(lib[^ ]*\|protobuf[^ ]*\) .*/\1/p' clients/cpp/check.sh >"$work/libraries" || return
  while read -r library; do
    versions=$(apt-cache madison "$library") || return
    newest=$(echo "$versions" | awk 'NR == 1 { print $3 }')
    [ -n "$newest" ] || { echo "apt knows no release of $library; run  apt-get update" >&2 && return 1; }
    installed=$(dpkg-query --show --showformat='${Version}' "$library") && [ -n "$installed" ] ||
      { echo "$library is not installed; run  .ci/install" >&2 && return 1; }
    dpkg --compare-versions "$installed" ge "$newest" || echo "$library $installed -> $newest"
  done <"$work/libraries"
}

[ $# -gt 0 ] || set -- java go python typescript cpp
for language; do
  case $language in
    java | go | python | typescript | cpp) ;;
    *) echo "outdated: '$language' is no language. Choose java, go, python, typescript or cpp" >&2 && exit 2 ;;
  esac
done
unchecked=''
for language; do
  echo "$language:"
  if ("outdated_$language") >"$work/found" 2>"$work/errors"; then
    sed -n 's/^./  &/p' "$work/found" | grep . || echo "  all dependencies are current"
  else
    echo "  not checked, because its tool has failed:"
    tail -n 30 "$work/errors" | sed 's/^/    /'
    unchecked="$unchecked $language"
  fi
done
[ -z "$unchecked" ] || { echo "outdated: could not check$unchecked. Fix the errors above, and repeat  make outdated" >&2 && exit 1; }
