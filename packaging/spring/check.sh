#!/bin/sh
# Builds and tests a Spring Boot application with the folder `maven` and the server of the installation $1.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd -P)
home=$(CDPATH='' cd -- "$1" && pwd -P)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
JAVA_HOME=$("$root/bin/find-jdk")
export JAVA_HOME

cp -R "$root/packaging/spring" "$work/shop"
# The local repository has links to the libraries of earlier builds, but no module of `make install`.
cached=$HOME/.m2/repository
mkdir -p "$work/repository/io"
for group in "$cached"/* "$cached"/io/*; do
  case ${group#"$cached"/} in
    io | io/concordkv) ;;
    *) [ ! -d "$group" ] || ln -s "$group" "$work/repository/${group#"$cached"/}" ;;
  esac
done

mvn -B -ntp -DfailIfNoTests -Dconcord.home="$home" -Dconcord.command="$home/bin/concord" -f "$work/shop" test \
  -Dmaven.repo.local="$work/repository" -Dconcord.version="$(basename "$home"/maven/io/concordkv/client/*)"
