#!/bin/sh
# Builds target/concordkv_VERSION_all.deb from the built programs. With the argument `own`, the package has its own
# Java runtime, and the architecture of this machine in place of `all`.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
cd "$root"
command -v dpkg-deb >/dev/null || { echo "make deb needs dpkg-deb, which Debian's package dpkg has" >&2; exit 1; }
case ${1:-} in
  own) architecture=$(dpkg --print-architecture) ;;
  '') architecture=all ;;
  *) echo "RUNTIME=$1 is unknown: use RUNTIME=own, or leave it out" >&2; exit 1 ;;
esac

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
packaging/dist.sh tree "$work/tree"
tree=$work/tree
version=$("$tree/bin/concord" server --version | sed -n 's/^ConcordKV Version: //p')
time=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH="$time"
# A snapshot sorts before its release and after older snapshots.
case $version in *-SNAPSHOT) version=${version%-SNAPSHOT}~$(date -u -d "@$time" +%Y%m%d%H%M%S) ;; esac
version=$version-1

package=$work/package
program=$package/usr/share/concordkv
documents=$package/usr/share/doc/concordkv
mkdir -p "$package/DEBIAN" "$program" "$documents" "$package/usr/bin" "$package/usr/share/man/man1" \
  "$package/usr/lib/systemd/system" "$package/usr/share/lintian/overrides" \
  "$package/etc/concordkv" "$package/etc/default"
mv "$tree/bin" "$tree/lib" "$tree/plugins" "$tree/concord.jar" "$tree/clients" "$tree/proto" "$program/"
packaging/maven.sh "$program/maven"
ln -s ../share/concordkv/bin/concord "$package/usr/bin/concord"
ln -s /etc/concordkv "$program/conf"
for file in concord.aot concord-client.aot concord.aot.jars; do
  ln -s "/var/cache/concordkv/$file" "$program/$file"
done
cp "$tree/conf/config.yaml" packaging/debian/server.yaml "$package/etc/concordkv/"
cp packaging/debian/default "$package/etc/default/concordkv"
cp packaging/debian/concordkv.service "$package/usr/lib/systemd/system/"
cp packaging/debian/lintian-overrides "$package/usr/share/lintian/overrides/concordkv"
gzip -9n <packaging/debian/concord.1 >"$package/usr/share/man/man1/concord.1.gz"

mv "$tree/docs" "$tree/examples" "$tree/CHANGELOG.md" "$tree/SECURITY.md" "$tree/deploy" "$tree/licences" "$documents/"
# The pages of both folders link to each other.
ln -s ../../concordkv/clients ../../concordkv/proto "$documents/"
ln -s ../doc/concordkv/docs "$program/"
rm -f "$documents/licences/Apache-2.0.txt" # Debian has it in /usr/share/common-licenses
sed -i 's#(Apache-2.0.txt)#(/usr/share/common-licenses/Apache-2.0)#g' "$documents/licences/README.md"
gzip -9n <"$documents/CHANGELOG.md" >"$documents/changelog.gz"
gzip -9n >"$documents/changelog.Debian.gz" <<END
concordkv ($version) unstable; urgency=medium

  * Package of this version; changelog.gz lists its features.

 -- The ConcordKV authors <maintainers@concordkv.invalid>  $(date -u -R -d "@$time")
END
{
  cat LICENSE
  echo
  echo "The licences of the libraries are in /usr/share/doc/concordkv/licences. The text of the Apache"
  echo "License 2.0 is in /usr/share/common-licenses/Apache-2.0."
} >"$documents/copyright"

dead=$(cd "$package" && find usr -name '*.md' -type f | while read -r page; do
  sed '/^ *```/,/^ *```/d' "$page" | grep -o ']([^)#]*' | cut -c 3- | grep -v '^http\|^/\|^$' | while read -r link; do
    [ -e "${page%/*}/$link" ] || echo "/$page: $link"
  done
done)
[ -z "$dead" ] || { printf 'the package lacks the targets of these links:\n%s\n' "$dead" >&2; exit 1; }

dependencies=
if [ "$architecture" != all ]; then
  # /usr/share is for files that fit all architectures.
  mkdir "$package/usr/lib/concordkv"
  packaging/runtime.sh "$package/usr/lib/concordkv/runtime"
  ln -s ../../lib/concordkv/runtime "$program/"
  dependencies='s/^Depends: .*,/Depends: libc6, libstdc++6, zlib1g,/'
fi

size=$(du -sk --apparent-size "$package" | cut -f1)
sed "s/@VERSION@/$version/; s/@SIZE@/$size/; s/@ARCHITECTURE@/$architecture/; $dependencies" packaging/debian/control >"$package/DEBIAN/control"
cp packaging/debian/triggers packaging/debian/postinst packaging/debian/prerm packaging/debian/postrm "$package/DEBIAN/"
(cd "$package" && find etc -type f | sed 's#^#/#' | sort >DEBIAN/conffiles)
(cd "$package" && find usr -type f | sort | xargs -d '\n' md5sum >DEBIAN/md5sums)
chmod -R u=rwX,go=rX "$package"
chmod 640 "$package/etc/concordkv/server.yaml" "$package/etc/default/concordkv"
chmod 755 "$package/DEBIAN/postinst" "$package/DEBIAN/prerm" "$package/DEBIAN/postrm"

mkdir -p target
dpkg-deb --root-owner-group -Zgzip --build "$package" "target/concordkv_${version}_$architecture.deb"
