# shellcheck shell=sh
# Defines install_tools and install_modules for the scripts of this folder.

# Installs the Python packages of the files $2 ... into the environment $1, unless it has them.
install_tools() {
  environment=$1
  shift
  cat "$@" | cmp -s - "$environment/installed.txt" && return
  python3 -m venv "$environment"
  cat "$@" >"$environment/wanted.txt"
  "$environment/bin/pip" install --quiet --disable-pip-version-check -r "$environment/wanted.txt"
  mv "$environment/wanted.txt" "$environment/installed.txt"
}

# Installs the npm packages of the folder $1, unless it has them.
install_modules() {
  cmp -s "$1/package-lock.json" "$1/node_modules/installed-lock.json" && return
  (cd "$1" && npm ci --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null)
  cp "$1/package-lock.json" "$1/node_modules/installed-lock.json"
}
