#!/bin/sh
# Builds the manual as a website in the new directory $1, with the Javadoc of the directory $2. A broken link fails it.
# With the argument `--has-tools`, it only checks for the programs that it needs.
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd -P)
root=${here%/packaging/site}
. "$here/tools.sh"

if ! command -v npm >/dev/null || ! python3 -c 'import ensurepip, tomllib' 2>/dev/null; then
  echo "The website needs npm, and Python 3.15 or later with venv" >&2
  exit 1
fi
[ "$1" != --has-tools ] || exit 0

tools=$root/target/site-tools
install_tools "$tools" "$here/requirements.txt"
install_modules "$here"
modules=$here/node_modules

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
"$tools/bin/python" -B "$here/stage.py" "${MANUAL_ROOT:-$root}" "$work" "$("$root/packaging/version.sh")"

assets=$work/pages/assets
mkdir "$assets"
cp "$here/site.css" "$root/features/console/src/main/web/shell/logo.svg" "$assets/"
cp "$modules/@mermaid-js/tiny/dist/mermaid.tiny.js" "$assets/mermaid.js"
cat "$modules/@mermaid-js/tiny/LICENSE" "$modules/@mermaid-js/tiny/THIRD_PARTY_NOTICES" >"$assets/mermaid-licence.txt"
cp "$modules/iframe-worker/shim/index.js" "$assets/iframe-worker.js"
cp "$modules/iframe-worker/LICENSE" "$assets/iframe-worker-licence.txt"
cat "$modules/minisearch/LICENSE.txt" "$modules/stemmer/license" >"$assets/search-licence.txt"
cp -R "$2" "$work/pages/javadoc"

(cd "$work" && "$tools/bin/zensical" build --strict) >"$work/log" 2>&1 || {
  # The log has colors, which would split the names in it.
  sed "s/$(printf '\033')\[[0-9;]*m//g" "$work/log" >&2
  exit 1
}
# No setting names the worker of the search, so its file is replaced.
worker=$(ls "$work"/site/assets/javascripts/workers/search.*.js)
"$modules/.bin/esbuild" "$here/search/worker.ts" --bundle --minify --log-level=warning --outfile="$worker"
mkdir "$1"
cp -R "$work/site/." "$1/"
chmod -R u=rwX,go=rX "$1"
