#!/bin/sh
# Makes the new directory $1: a Java runtime for the platform of this machine, from the JDK of the build.
set -eu
root=$(CDPATH='' cd -- "$(dirname -- "$0")/.." && pwd -P)
jdk=$("$root/bin/find-jdk")

# Plugins may use all of Java SE. Imports need the character sets and the formats of all languages.
modules=java.se,jdk.charsets,jdk.localedata
modules=$modules,jdk.crypto.cryptoki,jdk.httpserver,jdk.management,jdk.naming.dns,jdk.net
modules=$modules,jdk.security.auth,jdk.security.jgss,jdk.unsupported,jdk.zipfs
# Operators profile a server with these.
modules=$modules,jdk.jcmd,jdk.jfr,jdk.management.agent,jdk.management.jfr

# Compressed modules would slow each start, and the archive is compressed anyway.
"$jdk/bin/jlink" -J-XX:+UseSerialGC -J-XX:TieredStopAtLevel=1 --add-modules "$modules" --no-header-files --no-man-pages \
  --output "$1" || {
  echo "The JDK in $jdk cannot make a runtime. Install its jmods, or set CONCORD_JAVA_HOME to Eclipse Temurin." >&2
  exit 1
}
# The JDK's own classes, prepared for starts without the start-up cache. bin/concord uses compact headers.
env -u JAVA_TOOL_OPTIONS -u JDK_JAVA_OPTIONS -u _JAVA_OPTIONS \
  "$1/bin/java" -Xshare:dump -XX:+UseG1GC -XX:+UseCompactObjectHeaders -Xlog:disable
