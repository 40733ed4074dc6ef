#!/bin/sh
# Checks the C++ client with clang-tidy. clients/cpp/check.sh first builds it in target/cpp/address.
set -eu
cd "$(dirname "$0")/../.."
build=$PWD/target/cpp/address
find "$build" -name 'unity_*.cxx' -print0 |
  xargs -0 -n 1 -P "${JOBS:-$(nproc)}" nice clang-tidy -p "$build" --quiet --config-file="$PWD/clients/cpp/.clang-tidy"
