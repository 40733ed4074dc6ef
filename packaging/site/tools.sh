# shellcheck shell=sh
# Defines install_tools for the scripts of this folder.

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
