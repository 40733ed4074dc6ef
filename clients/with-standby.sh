#!/bin/sh
# Runs a command beside a primary, its standby, and a primary that has missed a change of roles. All have the user
# root:secret and the sharded keyspace `wide`. There, a validator allows only numbers below `number/`. Either the
# primary or its standby lacks the plugin. The servers use six ports from CONCORD_TEST_PORT (26200) on. The command
# gets:
#   CONCORD_TEST_SITES       the three endpoints
#   CONCORD_TEST_OUTDATED    the process id of the outdated primary
#   CONCORD_TEST_SWITCHOVER  a program that exchanges the roles of primary and standby
set -eu
home=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
caller=$PWD trial=with-standby
: "${CONCORD_TEST_PORT:=26200}"
. "$home/packaging/trial.sh"
east=http://127.0.0.1:$port west=http://127.0.0.1:$((port + 1)) outdated=http://127.0.0.1:$((port + 2))
mkdir -p "$work/sites/plugins"
cd "$work/sites"

start() { # NAME URL OPTION...
  name=$1 url=$2
  shift 2
  CONCORD_JAVA_OPTS='-Xmx256m -XX:TieredStopAtLevel=1' "$home/bin/concord" server --data-dir="$name" --bcrypt-cost=4 \
    --listen-client-urls="$url" --listen-peer-urls="http://127.0.0.1:$((${url##*:} + 3))" "$@" >"$name.log" 2>&1 &
  echo $! >"$name.pid"
}
await_serving() { await "$1 serves" curl --fail "$2/readyz/primary"; }

cp -R "$home/plugins/target/shipped/json-schema" plugins/only-east
start east "$east" --peer-cluster="west=$west" --peer-cluster-user=root:secret --plugin-dir=plugins
start west "$west" --peer-cluster="east=$east" --peer-cluster-user=root:secret
await_serving east "$east"
await_serving west "$west"
manage() { quietly concord --dial-timeout=1m --user=root:secret "$@"; }
endpoints=$east
manage keyspace create wide --shards=2
manage --keyspace=wide validator create numbers --prefix=number/ --plugin=only-east --set='schema={"type": "number"}'
manage user add root:secret
manage auth enable
endpoints=$west
manage standby follow east

kill -STOP "$(cat east.pid)"
cp -R east outdated
kill -CONT "$(cat east.pid)"
start outdated "$outdated"
await_serving outdated "$outdated"

cat >switchover <<END
#!/bin/sh
# A standby that lags refuses the command.
for attempt in \$(seq 60); do
  "$home/bin/concord" --endpoints=$east --user=root:secret --dial-timeout=1m --command-timeout=1m standby switchover && exit
  sleep 1
done
exit 1
END
chmod +x switchover
quietly ./switchover

CONCORD_TEST_OUTDATED=$(cat outdated.pid)
export CONCORD_TEST_OUTDATED CONCORD_TEST_SITES="$east,$outdated,$west" CONCORD_TEST_SWITCHOVER="$PWD/switchover"
cd "$caller"
"$@"
