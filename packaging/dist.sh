#!/bin/sh
# Packs the built programs into target/concordkv-VERSION.tar.gz, and with a Java runtime into
# target/concordkv-VERSION-SYSTEM-PROCESSOR.tar.gz, and the Helm chart into target/concordkv-chart-VERSION.tgz.
# target/concordkv-VERSION.sha256 has the checksums of these files and of the bill of materials.
# With the argument `tree DIR` it only makes the new directory DIR
# with the content of the first one, except for the parts that are built after the programs: the Maven repository,
# the Javadoc, the website and the bill of materials.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
cd "$root"
jar=cli/target/concord.jar
[ -r $jar ] || { echo "ConcordKV is not built yet: run  make dist  in $root" >&2; exit 1; }

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM

# The manifest names the libraries; cli/target/lib may hold those of earlier builds, too.
(cd "$work" && "$("$root/bin/find-jdk")/bin/jar" --extract --file "$root/$jar" META-INF/MANIFEST.MF)
manifest=$(tr -d '\r' <"$work/META-INF/MANIFEST.MF" | awk '
  /^ / { line = line substr($0, 2); next }
  { if (NR > 1) print line; line = $0 }
  END { print line }')
libraries=$(echo "$manifest" | sed -n 's/^Class-Path: //p')
version=$(echo "$manifest" | sed -n 's/^Implementation-Version: //p')
name=concordkv-$version

tree=$work/$name
mkdir -p "$tree/lib" "$tree/licences"
cp $jar "$tree/"
for library in $libraries; do
  cp "cli/target/$library" "$tree/lib/"
done
cp -R plugins/target/shipped "$tree/plugins"
cp -R bin deploy "$tree/"
cp LICENSE CHANGELOG.md SECURITY.md packaging/README.md config.example.env "$tree/"
mkdir "$tree/conf"
cp conf/*.yaml "$tree/conf/"

# The client libraries for other languages are sources, which need the definitions of the messages.
mkdir -p "$tree/proto/src/main"
cp -R proto/src/main/protobuf "$tree/proto/src/main/"
tar --create --exclude=node_modules --exclude=__pycache__ --exclude=dist --exclude=build --exclude=proto \
  --exclude='*.tgz' clients/cpp clients/go clients/python clients/typescript clients/make-certificates.sh clients/contract/README.md \
  clients/contract/*.tsv | tar --extract --directory="$tree"
rm -f "$tree"/clients/*/check.sh

cp -R docs "$tree/"
mkdir "$tree/examples"
cp -R examples/failover examples/shop "$tree/examples/"

# Lists the licence of each library, and copies the texts.
{
  echo "# Libraries"
  echo
  echo "A Java runtime in the folder \`runtime\` is OpenJDK, under GPL-2.0 with the Classpath Exception. Its texts are in"
  echo "\`runtime/legal\`, and its version is in \`runtime/release\`."
  echo
  echo "| library | licence | text |"
  echo "|---|---|---|"
} >"$tree/licences/README.md"
for file in $(find "$tree/lib" "$tree/plugins" -name '*.jar' | sed 's#.*/##' | LC_ALL=C sort -u); do
  found=
  # Skips the modules of this project. The version alone does not tell, since a library may have the same one.
  ! grep -qxF "  <artifactId>${file%"-$version.jar"}</artifactId>" ./*/pom.xml ./*/*/pom.xml || continue
  while read -r pattern licence texts; do
    # shellcheck disable=SC2254 # the first column is a pattern
    case $file in
      '#'*) ;;
      $pattern-[0-9]*.jar)
        links=
        for text in $texts; do
          cp "packaging/licences/$text" "$tree/licences/"
          links="$links${links:+, }[$text]($text)"
        done
        echo "| \`${file%.jar}\` | $licence | $links |" >>"$tree/licences/README.md"
        found=yes
        break
        ;;
    esac
  done <packaging/licences/libraries.txt
  if [ -z "$found" ]; then
    echo "packaging/licences/libraries.txt has no licence for $file: add a line for it" >&2
    exit 1
  fi
done

# The jar of the console has the licences of the npm packages in its bundle.
(cd "$work" && "$("$root/bin/find-jdk")/bin/jar" --extract --file "$tree/lib/console-$version.jar" META-INF/licences)
for text in "$work"/META-INF/licences/*.txt; do
  [ -r "$text" ] || continue # a build without the console
  file=console-${text##*/}
  cp "$text" "$tree/licences/$file"
  licence=MIT
  case $file in console-diff.txt) licence=BSD-3-Clause ;; console-lucide-static.txt) licence=ISC ;; esac
  echo "| \`$(basename "$text" .txt)\`, in the console | $licence | [$file]($file) |" >>"$tree/licences/README.md"
done

chmod -R u=rwX,go=rX "$tree"
if [ "${1:-}" = tree ]; then
  mkdir "$2" # fails if it exists
  cp -R "$tree/." "$2/"
  exit 0
fi

packaging/maven.sh "$tree/maven"
packaging/javadoc.sh "$tree/javadoc"
if [ -n "${REQUIRE_SITE:-}" ] || packaging/site/build.sh --has-tools; then
  packaging/site/build.sh "$tree/site" "$tree/javadoc"
else
  echo "warning: the archives get the manual only as Markdown files, without the folder site" >&2
fi
packaging/bom.sh target/bom.json "$tree"/lib/netty-tcnative-boringssl-static-*-linux-x86_64.jar >"target/$name.cdx.json"
install -m 644 "target/$name.cdx.json" "$tree/bom.cdx.json"

# Equal input gives an equal archive: sorted names, the time of the commit, no user names.
time=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
mkdir -p target
pack() { # NAME
  out=target/$1.tar.gz
  tar --create --directory="$work" --sort=name --mtime="@$time" --owner=0 --group=0 --numeric-owner \
    --format=gnu "$1" | gzip -n >"$out.new"
  mv "$out.new" "$out"
  echo "made $out: $(($(wc -c <"$out") / 1048576)) MB"
}
pack "$name"

# An archive of a chart has its folder at the top.
tar --create --directory="$tree/deploy/helm" --sort=name --mtime="@$time" --owner=0 --group=0 --numeric-owner concordkv |
  gzip -n >"target/concordkv-chart-$version.tgz"
echo "made target/concordkv-chart-$version.tgz"

packaging/runtime.sh "$tree/runtime"
chmod -R u=rwX,go=rX "$tree/runtime"
name=$name-$(uname -s | tr '[:upper:]' '[:lower:]')-$(uname -m)
mv "$tree" "$work/$name"
pack "$name"

base=concordkv-$version
(cd target && sha256sum "$base.tar.gz" "$name.tar.gz" "concordkv-chart-$version.tgz" "$base.cdx.json" >"$base.sha256")
echo "made target/$base.cdx.json and target/$base.sha256"
