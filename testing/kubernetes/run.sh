#!/bin/sh
# Tests the Helm chart and the set-ups of kubeadm with a real control plane of Kubernetes. The arguments go to pytest.
# The argument `lint` only checks these scripts, and lints and renders the chart.
# It needs Linux with user namespaces, iproute2, Python 3.15 and micromamba, and installs all other programs in target/kubernetes.
set -eu
cd "$(dirname -- "$0")"
root=$(cd ../.. && pwd -P)
work=$root/target/kubernetes
export PYTHONDONTWRITEBYTECODE=1 PYTHONPATH="$root/clients/python/src" HELM_CACHE_HOME="$work/helm" HELM_CONFIG_HOME="$work/helm"
export PATH="$work/python/bin:$PATH"

# Installs conda packages into the folder $1, unless they are there.
conda_tools() {
  folder=$work/$1
  shift
  if [ "$*" != "$(cat "$folder/packages.txt" 2>/dev/null)" ]; then
    command -v micromamba >/dev/null || { echo "install micromamba, and add it to the PATH" >&2; exit 1; }
    rm -rf "$folder"
    micromamba create --quiet --yes --prefix "$folder" --override-channels --channel conda-forge "$@"
    echo "$*" >"$folder/packages.txt"
  fi
  PATH=$folder/bin:$PATH
}

conda_tools helm-program "kubernetes-helm=${HELM_VERSION:-4.2}"
if ! cmp -s "$root/clients/python/requirements-test.txt" "$work/python/installed.txt"; then
  python3 -m venv "$work/python"
  pip install --quiet --disable-pip-version-check --no-compile -r "$root/clients/python/requirements-test.txt" \
    pyyaml==6.0.5 types-pyyaml==6.0.12.20261230
  cp "$root/clients/python/requirements-test.txt" "$work/python/installed.txt"
fi

if [ "$*" = lint ]; then
  ruff check --no-cache --config pyproject.toml . "$root/packaging"
  ruff format --no-cache --config pyproject.toml --check . "$root/packaging"/*.py
  mypy --cache-dir "$work/mypy"
  mypy --cache-dir "$work/mypy" "$root/packaging"/*.py
  exec pytest -q test_rendering.py
fi

conda_tools tools kubernetes-server=1.34 kubernetes-client=1.34 bubblewrap
PATH=$PATH:/usr/sbin:/sbin
command -v ip >/dev/null || { echo "install iproute2" >&2; exit 1; }
[ -d "$root/clients/python/src/concordkv/proto" ] || python "$root/clients/python/hatch_build.py"
[ -r "$root/cli/target/concord.jar" ] || { echo "ConcordKV is not built yet: run  make test-kubernetes" >&2; exit 1; }
JAVA_HOME=$("$root/bin/find-jdk")
export JAVA_HOME
if [ ! "$work/image/concord.aot.jars" -nt "$root/cli/target/concord.jar" ]; then
  rm -rf "$work/image"
  "$root/packaging/dist.sh" tree "$work/image"
  "$work/image/bin/start-up-cache"
fi

[ $# -gt 0 ] || set -- test_kubeadm.py test_objects.py test_dependency.py test_guard.py test_chart.py
case $* in *test_chart.py*) python released.py ;; esac

# The test has a network of its own, and all its processes end with it.
exec unshare --map-root-user --net --mount --pid --fork --kill-child --mount-proc pytest -x -v "$@"
