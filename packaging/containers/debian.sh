#!/bin/sh
# Installs, upgrades, removes and purges the Debian package inside a container, which has no systemd.
set -eu
# shellcheck source=packaging/containers/server.sh
. /mnt/server.sh
settings=/etc/concordkv/server.yaml

change() { apt-get --yes -o Dpkg::Options::=--force-confold "$@" >$log 2>&1 || fail "apt-get $* has failed"; }
unit() { sed -n "s/^$1=//p" /usr/lib/systemd/system/concordkv.service; }
start_service() {
  start setpriv --reuid="$(unit User)" --regid="$(unit Group)" --clear-groups \
    env --chdir="$(unit WorkingDirectory)" "$(unit Environment)" sh -c "exec $(unit ExecStart)"
}

change install /mnt/previous.deb
[ ! -e /etc/systemd/system/multi-user.target.wants/concordkv.service ] || fail "a new installation enables the service"
echo 'auto-compaction-retention: 1h' >>$settings
start_service
write first
stop

change install --reinstall /mnt/current.deb
grep -q '^auto-compaction-retention' $settings || fail "the upgrade has replaced the settings"
[ "$(stat -c '%U:%G %a' $settings)" = 'root:concordkv 640' ] || fail "the settings have the wrong permissions"
start_service
expect first
runuser -u concordkv -- grep -q concord.aot "/proc/$server/maps" || fail "the server does not use its start-up cache"
stop

# dpkg calls these two scripts if a change of the version fails.
/var/lib/dpkg/info/concordkv.prerm upgrade 0.1.0
[ -z "$(ls /var/cache/concordkv)" ] || fail "another version would find the start-up cache of this one"
/var/lib/dpkg/info/concordkv.postinst abort-upgrade 0.1.0 >$log 2>&1
[ -s /var/cache/concordkv/concord.aot.jars ] || fail "an aborted upgrade leaves no start-up cache"

change remove concordkv
for path in /usr/bin/concord /usr/share/concordkv /var/cache/concordkv; do
  [ ! -e $path ] || fail "the removal has left $path"
done
[ -d /var/lib/concordkv/data/wal ] && [ -f $settings ] || fail "the removal has deleted the data or the settings"

change purge concordkv
left=$(find /etc /usr /var -name '*concordkv*')
[ -z "$left" ] || fail "the purge has left $left"
