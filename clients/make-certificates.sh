#!/bin/sh
# Writes an authority, and certificates for a server at 127.0.0.1 and for a client, into the directory $1. For tests.
set -eu
cd "$1"
request() { openssl req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 "$@"; }
request -subj /CN=authority -keyout ca.key -out ca.pem
for name in server client; do
  request -subj "/CN=$name" -keyout $name.key -out $name.pem -CA ca.pem -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext subjectAltName=IP:127.0.0.1
done
