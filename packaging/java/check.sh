#!/bin/sh
# Tries the installed Java modules as their users do, outside the checkout: the READMEs of examples/plugin
# and examples/junit, the tests of the client, and a login with a token of the npm package oidc-provider.
# It needs `make install`, etcdctl, npm and openssl. It uses four ports from
# CONCORD_TEST_PORT (26100) on.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd -P)
port=${CONCORD_TEST_PORT:-26100}
url=http://127.0.0.1:$port
issuer=http://127.0.0.1:$((port + 3))
JAVA_HOME=$("$root/bin/find-jdk")

work=$(mktemp -d) pids=''
export JAVA_HOME PATH="$root/bin:$PATH"
export CHECK_DIRECTORY="$work" CHECK_SECURE_URL="https://127.0.0.1:$((port + 1))"
trap 'kill -9 $pids 2>/dev/null || true; rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
cp -R "$root/examples/plugin" "$root/examples/junit" "$work/"
cp "$root/packaging/java/ConnectionsTest.java" "$work/junit/src/test/java/example/"
cp -R "$root/clients/java/src/test" "$work/junit/src/"
# These tests read the tables of the contract below concord.root.
mkdir -p "$work/junit/.mvn" "$work/junit/clients/contract"
cp "$root"/clients/contract/*.tsv "$work/junit/clients/contract/"
printf '%s\n' -Dconcord.root=. >>"$work/junit/.mvn/maven.config"
cd "$work"

# Runs block $2 of the README in the folder $1.
readme() { (cd "$1" && sh -ec "$(awk -v n="$2" '/^```/ { fences++; next } fences == 2 * n - 1' README.md)"); }

# Runs the command $2 ..., whose output must contain $1.
expect() {
  text=$1
  shift
  "$@" >last.out 2>&1 || true
  grep -qF "$text" last.out || { echo "test-java: $1 did not print: $text" >&2; tail -n 30 last.out ./*.log >&2; exit 1; }
}

fetch() { curl --fail --silent --retry 120 --retry-delay 1 --retry-connrefused "$@"; }

echo "test-java: the example plugin"
readme plugin 1
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem 2>openssl.log
concord server --data-dir=data --plugin-dir=plugin/target/plugins --listen-peer-urls="http://127.0.0.1:$((port + 2))" \
  --listen-client-urls="$url,$CHECK_SECURE_URL,unix://$work/socket" --advertise-client-urls="$url" \
  --cert-file=cert.pem --key-file=key.pem --trusted-ca-file=cert.pem --client-cert-auth \
  --authenticators="ci: {plugin: oidc, issuer: '$issuer', audience: concord, timeout: 30s, roles: {default: {deployers: root}}}" \
  >server.log 2>&1 &
pids=$!
expect ok fetch "$url/readyz"
export ETCDCTL_ENDPOINTS="$url" CONCORD_ENDPOINTS="$url" ETCDCTL_DIAL_TIMEOUT=30s ETCDCTL_COMMAND_TIMEOUT=30s
expect 'the field password is forbidden' readme plugin 2
expect 'Jackson 3.0.4' etcdctl put config/shop text

echo "test-java: a login by OpenID Connect"
npm install --prefix . --silent --no-audit --no-fund oidc-provider@9.13.3
node --input-type=module --eval "
  import Provider from 'oidc-provider';
  new Provider('$issuer', {
    clients: [{client_id: 'job', client_secret: 'secret', grant_types: ['client_credentials'], redirect_uris: [], response_types: []}],
    extraTokenClaims: () => ({groups: ['deployers']}),
    features: {
      clientCredentials: {enabled: true},
      resourceIndicators: {getResourceServerInfo: (_, urn) => ({scope: '', audience: urn.slice(4), accessTokenFormat: 'jwt'})},
    },
  }).listen($((port + 3)), '127.0.0.1');" >provider.log 2>&1 &
pids="$pids $!"
token() {
  fetch --user job:secret --data "grant_type=client_credentials&resource=urn:$1" "$issuer/token" |
    sed 's/.*"access_token":"\([^"]*\)".*/\1/'
}
expect created etcdctl user add root:secret
expect Enabled etcdctl auth enable
expect OK etcdctl --user="ci/job:$(token concord)" put greeting hello
expect 'authentication failed' etcdctl --user="ci/job:$(token other)" put greeting hello

echo "test-java: the tests of the client, and @ConcordTest with the libraries of Spring Boot"
readme junit 1
echo "test-java: passed"
