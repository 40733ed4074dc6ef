#!/bin/sh
# Runs all tests of the C++ client and the contract, with sanitizers. The servers are those of this
# checkout, then the etcd at the path $1 or in the PATH; without one, those of this checkout again.
# AMOUNT=sample builds once: it leaves out the optimized build, the build from Git, the thread sanitizer and etcd.
# JOBS is the number of compilers (all processors), CONCORDKV_TEST_PORT the first port (25000).
# With the argument `--lint`, it runs clang-format and clang-tidy instead, and compiles released programs.
set -eu
cd "$(dirname "$0")"
root=$(cd ../.. && pwd)
out=$root/target/cpp
jobs=${JOBS:-$(nproc)}

missing=
need() { # PACKAGE COMMAND...
  package=$1
  shift
  "$@" >/dev/null 2>&1 || missing="$missing $package"
}
header() { echo "#include <$1>" | c++ -E -x c++ -std=c++23 -; }
need g++ c++ --version
need cmake cmake --version
need ninja-build ninja --version
need pkg-config pkg-config --version
need clang-format-22 clang-format-22 --version
need clang-tidy-22 clang-tidy-22 --version
need protobuf-compiler protoc --version
need protobuf-compiler-grpc command -v grpc_cpp_plugin
need openssl openssl version
need git git --version
need python3-venv python3 -m ensurepip --version
need libgrpc++-dev header grpcpp/channel.h
need libprotobuf-dev header google/protobuf/message_lite.h
need libssl-dev header openssl/pem.h
need libgtest-dev header gtest/gtest.h
if [ -n "$missing" ]; then
  echo "test-cpp: packages are missing; install them:  apt-get install$missing" >&2
  exit 1
fi

mkdir -p "$out"
# One source file for each target: the compiler and the linter read the headers once.
unity='-DCMAKE_UNITY_BUILD=ON -DCMAKE_UNITY_BUILD_BATCH_SIZE=0'

if [ "${1:-}" = --lint ]; then
  find include src tests -name '*.?pp' -exec clang-format-22 --dry-run --Werror {} +
  cmake -G Ninja -S . -B "$out/lint" $unity -DCMAKE_EXPORT_COMPILE_COMMANDS=ON >/dev/null
  cmake --build "$out/lint" --target concordkv_messages concordkv_released
  old=$(../released.sh)
  # The first check compares all names, and the second the signatures that two programs use.
  { "$out/lint/tests/concordkv_released" "$old/clients/cpp/include/concordkv" include/concordkv &&
    nice c++ -std=c++23 -fsyntax-only -I include -DCONCORDKV_HEADERS='""' \
      "$old/examples/failover/counter.cpp" "$old/clients/cpp/tests/driver.cpp"; } ||
    { echo "The C++ client breaks the API of the last release. Break a documented name only where users gain, with the upgrade step in the changelog." >&2; exit 1; }
  # Clang would take the standard library of the system's GCC, which may be older than the compiler.
  library=--gcc-install-dir=$(dirname "$(c++ -print-libgcc-file-name)")
  find "$out/lint" -name 'unity_*.cxx' -print0 |
    xargs -0 -n 1 -P "$jobs" nice clang-tidy-22 -p "$out/lint" --quiet --config-file="$PWD/.clang-tidy" \
      --extra-arg="$library"
  exit
fi

etcd=${1:-$(command -v etcd || true)}
[ -z "$etcd" ] || [ -x "$etcd" ] || { echo "test-cpp: no program at ETCD=$etcd" >&2; exit 1; }

step() { echo "test-cpp: $*"; }

build() { # DIRECTORY OPTION...
  directory=$out/$1
  shift
  cmake -G Ninja -S . -B "$directory" "$@" >"$directory.log" 2>&1 || { cat "$directory.log" >&2; exit 1; }
  nice cmake --build "$directory" -j "$jobs" >"$directory.log" 2>&1 || { cat "$directory.log" >&2; exit 1; }
}

address=-fsanitize=address,undefined

step "address and undefined-behaviour sanitizers"
build address $unity -DCONCORDKV_SANITIZE=address,undefined -DCMAKE_CXX_FLAGS=-g1
step "the package, and the program of the README with it"
if [ "${AMOUNT:-full}" = full ]; then
  build package -DCMAKE_BUILD_TYPE=Release -DCONCORDKV_TESTS=OFF
  cmake --install "$out/package" --prefix "$out/installed" >/dev/null
  (cd tests/package && build readme -DCMAKE_PREFIX_PATH="$out/installed" -DCMAKE_EXE_LINKER_FLAGS=)
  if commit=$(git rev-parse HEAD 2>/dev/null); then
    step "the same program with a copy of the last commit"
    (cd tests/package && build fetched $unity -DREPOSITORY="file://$root" -DCOMMIT="$commit")
  fi
  step "thread sanitizer"
  build thread $unity -DCONCORDKV_SANITIZE=thread -DCMAKE_CXX_FLAGS=-g1
else
  cmake --install "$out/address" --prefix "$out/installed" >/dev/null
  (cd tests/package && build readme -DCMAKE_PREFIX_PATH="$out/installed" -DCMAKE_EXE_LINKER_FLAGS=$address)
fi

export CONCORDKV_TEST_EXAMPLE="$out/readme/readme"
run() { # SANITIZER SERVER
  step "all tests with $2"
  CONCORDKV_TEST_SERVER=$2 "$out/$1/tests/concordkv_tests" --gtest_brief=1
}
export LSAN_OPTIONS="suppressions=$PWD/tests/lsan.supp"
run address "$root/bin/etcd"
../with-standby.sh "$out/address/tests/concordkv_tests" --gtest_brief=1 --gtest_filter='Standby.*'
step "the contract with $root/bin/etcd"
../contract/check.sh "'$out/address/tests/concordkv_driver'"

[ "${AMOUNT:-full}" = full ] || exit 0
# A report does not stop the driver, and pytest discards the output of a test that passes.
rm -f "$out"/race.*
trap 'find "$out" -maxdepth 1 -name "race.*" -exec cat {} + >&2' EXIT
export TSAN_OPTIONS="suppressions=$PWD/tests/tsan.supp log_path=$out/race"
run thread "${etcd:-$root/bin/etcd}"
if [ -n "$etcd" ]; then
  step "the contract with $etcd"
  # This sanitizer cannot keep up with the 2,000 threads of 1,000 locks. The run above has the full sizes.
  AMOUNT=sample CONCORD_TEST_SERVER=$etcd ../contract/check.sh "'$out/thread/tests/concordkv_driver'"
fi
