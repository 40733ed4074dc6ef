#!/bin/sh
# Tests the results of `make dist deb` in containers, whose base is Debian 13 from debootstrap. The arguments name the
# parts: `image`, `debian` or `processors`. It needs root on x86-64, but no container engine and no registry.
# DEBIAN_MIRROR names another mirror. PREVIOUS_DEB names the package to upgrade from; the default is the current one.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd -P)
version=$(sed -n 's#^  <version>\(.*\)</version>#\1#p' "$root/pom.xml")
trial=test-package
. "$root/packaging/trial.sh"
for program in buildah debootstrap ip; do
  command -v $program >/dev/null || { echo "$trial: install buildah, debootstrap and iproute2" >&2; exit 1; }
done

cd "$work"
chmod 755 .
mkdir -m 755 shared
install -m 755 "$root"/packaging/containers/*.sh shared/
printf '[storage]\ndriver = "vfs"\ngraphroot = "%s/images"\nrunroot = "%s/state"\n' "$work" "$work" >storage.conf
# Only Docker's format has health checks.
export CONTAINERS_STORAGE_CONF="$work/storage.conf" BUILDAH_ISOLATION=chroot BUILDAH_FORMAT=docker

# Runs a command in $container. It has only a loopback network, and its processes end with it.
isolated() {
  unshare --net --pid --fork --kill-child --mount-proc sh -ec 'ip link set lo up; "$@"' sh \
    buildah run --volume "$work/shared:/mnt:ro" "$container" -- "$@"
}

online() { quietly buildah run --env DEBIAN_FRONTEND=noninteractive "$container" -- sh -ec "$1"; }

# Makes the images `debian` and `java`.
make_bases() {
  echo "$trial: making the base images"
  quietly unshare --mount debootstrap --variant=minbase trixie base ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"}
  rm base/var/cache/apt/archives/*.deb
  container=$(buildah from scratch)
  quietly buildah add "$container" base /
  buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin "$container"
  quietly buildah commit "$container" localhost/debian
  online 'apt-get install --yes --no-install-recommends openjdk-25-jre-headless adduser; apt-get clean'
  quietly buildah commit --rm "$container" localhost/java
}

# Builds the image concordkv-BASE once, and sets $container to a new container of it.
from_dockerfile() { # BASE ARCHIVE
  if [ ! -d "context-$1" ]; then
    mkdir "context-$1"
    tar xzf "$root/target/$2" --strip-components=1 -C "context-$1"
    quietly buildah build --pull-never --build-arg "BASE=localhost/$1" -t "localhost/concordkv-$1" -f "context-$1/deploy/Dockerfile" "context-$1"
  fi
  container=$(buildah from --pull-never "localhost/concordkv-$1")
}

configured() { buildah inspect --format "{{range .Docker.Config.$1}}{{.}} {{end}}" "$container"; }

try_image() { # BASE ARCHIVE
  echo "$trial: the image of $2"
  from_dockerfile "$@"
  isolated /mnt/image.sh "$(configured Entrypoint)" "$(configured Healthcheck.Test | sed 's/^CMD //')"
  quietly buildah rm "$container"
}

with_image() {
  try_image java "concordkv-$version.tar.gz"
  try_image debian "concordkv-$version-linux-x86_64.tar.gz"
}

with_debian() {
  # The names of snapshots sort by time.
  case $version in *-SNAPSHOT) prefix=${version%-SNAPSHOT}'~' ;; *) prefix=$version- ;; esac
  for package in "$root/target/concordkv_$prefix"*_all.deb; do :; done
  echo "$trial: ${package##*/}"
  install -m 644 "$package" shared/current.deb
  install -m 644 "${PREVIOUS_DEB:-$package}" shared/previous.deb
  container=$(buildah from --pull-never localhost/java)
  isolated /mnt/debian.sh
  quietly buildah rm "$container"
}

with_processors() {
  echo "$trial: other processors"
  from_dockerfile java "concordkv-$version.tar.gz"
  buildah config --user 0:0 "$container"
  # The arm64 packages are only unpacked, because their scripts cannot run here.
  # shellcheck disable=SC2016 # the container's shell expands it
  online 'dpkg --add-architecture arm64; apt-get update; apt-get install --yes --no-install-recommends qemu-user zip
    cd /tmp; apt-get download openjdk-25-jre-headless:arm64 libc6:arm64 libgcc-s1:arm64 libstdc++6:arm64 zlib1g:arm64
    for package in *.deb; do dpkg --extract "$package" /; done'
  isolated /mnt/processors.sh
  quietly buildah rm "$container"
}

make_bases
for part; do
  "with_$part"
done
