#!/bin/sh
# Measures the parts of the benchmark pages that the arguments name, or all, and writes the results into their pages.
# The results of a part stand between the lines `<!-- results: NAME -->` and `<!-- end -->`. They are the output of
# the last block of shell commands before them, so the page shows exactly what has run.
# The commands must print only Markdown tables to standard output; diagnostics belong on standard error.
set -eu
cd "$(dirname -- "$0")/.."
pages=$(find docs/internals -name '*benchmarks.md' | sort)
known=$(echo "$pages" | xargs sed -n 's/^<!-- results: \(.*\) -->$/\1/p' | xargs)
fail() { echo "bench-report: $1" >&2; exit 1; }

[ "$*" != help ] || { echo "$known" && exit; }
for part; do
  case " $known " in *" $part "*) ;; *) fail "there is no part $part: choose from $known" ;; esac
done
[ -x "${ETCD:-}" ] || fail "name the program of etcd with ETCD=path"
# Without its end, the results of a part would replace the text after them.
for page in $pages; do
  awk '
    /^<!-- results: / { if (open) exit; open = 1 }
    $0 == "<!-- end -->" { open = 0 }
    END { exit open }' "$page" || fail "a part of $page lacks its line <!-- end -->"
done

# Whether a column `errors` or `failed` is not 0. The latter ignores etcd's rows: its failures in a flood are a result.
has_failed_calls() {
  awk -F ' *[|] *' '
    !NF { errors = failed = 0 }
    /^\|-/ { next }
    errors && $errors != "0" || failed && $failed != "0" && !/\| etcd \|/ { found = 1 }
    { for (i = 2; i < NF; i++) { if ($i == "errors") errors = i; if ($i == "failed") failed = i } }
    END { exit !found }' "$1"
}

# Prints the first line that is not part of a table with a header and a constant number of columns.
first_raw_line() {
  awk -F '|' '
    !NF { row = 0; next }
    ++row == 1 { columns = NF }
    !/^\|.*\|$/ || NF != columns || (row == 2) != ($0 ~ /^[-:|]+$/) { print; exit }' "$1"
}

commands() {
  awk -v mark="<!-- results: $1 -->" '
    /^```sh$/ { block = ""; inside = 1; next }
    /^```$/ { inside = 0 }
    inside { block = block $0 "\n" }
    $0 == mark { printf "%s", block; exit }' "$page"
}

# The commands must not inherit the variables of `make bench-report` as overrides.
unset MAKEFLAGS MAKELEVEL PARTS
export ETCD JSON=/dev/null
commit=$(bin/concord version | sed -n 's/^Git commit: //p')
# The results of earlier parts do not change the measured program.
! git diff --quiet HEAD -- . ':!docs' 2>/dev/null || commit=${commit%-dirty}
etcd_version=$("$ETCD" --version | sed -n 's/^etcd Version: //p')
processor=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
mkdir -p target/bench
# shellcheck disable=SC2048 # the names of the parts are split into words
for part in ${*:-$known}; do
  echo "measuring $part ..."
  out=target/bench/$part
  page=$(echo "$pages" | xargs grep -lx -- "<!-- results: $part -->")
  bash -eo pipefail -c "$(commands "$part")" >"$out" || fail "$part has failed, and its figures are unchanged: see $out"
  # The progress lines of make, such as "building the simulator ...", are not results.
  sed -i '/^[a-z].* [.][.][.]$/d' "$out"
  grep -q . "$out" || fail "$part has printed nothing"
  raw=$(first_raw_line "$out")
  [ -z "$raw" ] || fail "$part has printed a line that fits no table, so its figures are unchanged: see '$raw' in $out"
  ! has_failed_calls "$out" || fail "calls of $part have failed, so its figures are unchanged: see $out"
  versions="commit $commit"
  # In the part `shards`, etcd names a client.
  if [ "$part" != shards ] && grep -qw etcd "$out"; then versions="$versions and etcd ${etcd_version:-of an unknown version}"; fi
  echo "Measured with $versions on $(nproc) cores of ${processor:-an unknown processor}:" >"$out.md"
  awk -v RS= '{ print "\n" $0 }' "$out" >>"$out.md"
  awk -v mark="<!-- results: $part -->" -v file="$out.md" '
    $0 == "<!-- end -->" { old = 0 }
    !old { print }
    $0 == mark { old = 1; while ((getline line <file) > 0) print line; print "" }' "$page" >"$out.page"
  cp "$out.page" "$page"
  [ "$page" != docs/internals/cluster-benchmarks.md ] || make chart
done
