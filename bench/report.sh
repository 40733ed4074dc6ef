#!/bin/sh
# Measures the parts of the benchmark pages that the arguments name, or all, and writes the results into their pages.
# The results of a part stand between the lines `<!-- results: NAME -->` and `<!-- end -->`. They are the output of
# the last block of shell commands before them, so the page shows exactly what has run.
set -eu
cd "$(dirname -- "$0")/.."
pages=$(find docs -name '*benchmarks.md' | sort)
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

# Whether a column `errors` or a count of failures in a text is not 0. Failures of a flooded etcd are a result.
has_failed_calls() {
  awk -F ' *[|] *' '
    !/^\|/ { column = 0 }
    column && !/^\|-/ && $column != "0" { failed = 1 }
    /^\|/ { for (i = 2; i < NF; i++) if ($i == "errors") column = i }
    !/^\|/ && !/ etcd / && /[1-9][0-9,]* failed|[Ff]ailed [a-z]+: [1-9]/ { failed = 1 }
    END { exit !failed }' "$1"
}

commands() {
  awk -v mark="<!-- results: $1 -->" '
    /^```sh$/ { block = ""; inside = 1; next }
    /^```$/ { inside = 0 }
    inside { block = block $0 "\n" }
    $0 == mark { printf "%s", block; exit }' "$page"
}

# Keeps the tables of an output, and puts its other lines into blocks of text.
as_markdown() {
  awk '
    { kind = /^\|/ ? "table" : NF ? "text" : "" }
    kind != last && last == "text" { print "```" }
    kind != last && kind != "" { print (kind == "text" ? "\n```text" : "") }
    NF { print }
    { last = kind }
    END { if (last == "text") print "```" }' "$1"
}

# The commands must not inherit the variables of `make bench-report` as overrides.
unset MAKEFLAGS MAKELEVEL PARTS
export ETCD JSON=/dev/null
commit=$(bin/concord version | sed -n 's/^Git commit: //p')
processor=$(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)
mkdir -p target/bench
# shellcheck disable=SC2048 # the names of the parts are split into words
for part in ${*:-$known}; do
  echo "measuring $part ..."
  out=target/bench/$part
  page=$(echo "$pages" | xargs grep -lx -- "<!-- results: $part -->")
  bash -eo pipefail -c "$(commands "$part")" >"$out" || fail "$part has failed, and its figures are unchanged: see $out"
  [ -s "$out" ] || fail "$part has printed nothing"
  ! has_failed_calls "$out" || fail "calls of $part have failed, so its figures are unchanged: see $out"
  { echo "Measured with commit $commit on $(nproc) cores of ${processor:-an unknown processor}:" && as_markdown "$out"; } >"$out.md"
  awk -v mark="<!-- results: $part -->" -v file="$out.md" '
    $0 == "<!-- end -->" { old = 0 }
    !old { print }
    $0 == mark { old = 1; while ((getline line <file) > 0) print line; print "" }' "$page" >"$out.page"
  cp "$out.page" "$page"
  [ "$part" != cluster ] || make chart RUN="$out"
done
