#!/bin/sh
# Builds the shop outside the checkout, with the installed starter, and runs two instances while members are killed.
set -eu
home=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd -P)
trial=test-spring
. "$home/packaging/trial.sh"
java=$(command -v java || echo "$("$home/bin/find-jdk")/bin/java")
first=$((port + 6)) second=$((port + 7))

ask() { curl --silent --fail --max-time 30 --noproxy '*' -X "${3:-GET}" "http://127.0.0.1:$1/$2"; }
says() { ask "$1" "$2" | grep -q "$3"; }
both_say() { says "$first" "$@" && says "$second" "$@"; }
last_event() { grep '^leadership' shops.log | tail -n 1; }
leadership_is() { last_event | grep -q "$1"; }
registered() { [ "$(concord get --prefix services/shop/ --keys-only | grep -c .)" = "$1" ]; }

cp -R "$home/examples/spring" "$work/shop"
cd "$work/shop"
quietly env JAVA_HOME="$("$home/bin/find-jdk")" mvn -B -q package
start_members
concord put config/shop/greeting first >/dev/null
for shop in $first $second; do
  CONCORD_ENDPOINTS=$(echo "$endpoints" | tr ' ' ,) "$java" -Xmx256m -XX:TieredStopAtLevel=1 -jar target/shop.jar \
    --server.port="$shop" --concord.timeout=15s >>shops.log 2>&1 &
  echo $! >"$shop.pid"
done
await "the import" both_say greeting first
await "the discovery" both_say instances "$first.*$second"
await "the first election" leadership_is granted
both_say actuator/health/concord UP || fail "the health is not UP"
both_say actuator/metrics/concord.client.requests KV/Range || fail "the timers are missing"
[ "$(ask "$first" offers/tea || echo failed)" = "$(ask "$second" offers/tea)" ] || fail "the instances share no cache"
numbers=$(for shop in $first $second $first $second; do ask "$shop" orders POST & done | fold -w 1 | sort | tr -d '\n')
[ "$numbers" = 1234 ] || fail "four orders have got the numbers $numbers"

kill_leader
await "a write without the leader" concord put config/shop/greeting second
await "the changed property" both_say greeting second
kill_leader
await "the revocation without a quorum" leadership_is revoked
both_say instances "$first.*$second" || fail "the instances were forgotten during the outage"
start_members
await "a write with all members" concord del config/shop/greeting
await "the deleted property" both_say greeting hello
await "the election after the outage" leadership_is granted
await "the new registrations" registered 2

leading=$(last_event | cut -d ' ' -f 4)
other=$(cat "$first.pid" "$second.pid" | grep -vx "$leading")
kill "$leading"
await "the other instance leads" leadership_is "granted to $other"
await "the end of the registration" registered 1
grep '^leadership' shops.log
[ -z "$(grep '^leadership' shops.log | cut -d ' ' -f 2 | uniq -d)" ] || fail "two instances have led at the same time"
echo "$trial: passed with $("$java" -version 2>&1 | head -n 1)"
