#!/bin/sh
# Installs Maven, Python, GCC and CMake, which are too old in Debian 12. Their programs are in $1/bin. It needs micromamba and any Maven.
set -eu
mkdir -p "${1:?usage: .github/toolchains.sh DIRECTORY}/bin"
cd "$1"
here=$PWD

micromamba create -q -y -p "$here/conda" --override-channels -c conda-forge python=3.15 pip
# GCC and CMake must not find the OpenSSL in that directory.
"$here/conda/bin/python3" -m pip install --quiet "cmake==4.4.*"
micromamba create -q -y -p "$here/gcc" --override-channels -c conda-forge gxx_impl_linux-64=16
launcher() { printf '#!/bin/sh\nexec %s "$@"\n' "$2" >"bin/$1" && chmod +x "bin/$1"; } # NAME COMMAND
for name in python3 cmake ctest; do launcher $name "'$here/conda/bin/$name'"; done
# The compilers must find Debian's libraries, and their programs must find the newer standard library.
options="--sysroot=/ -B/usr/lib/x86_64-linux-gnu -idirafter /usr/include/x86_64-linux-gnu"
options="$options -Wl,-rpath-link,/usr/lib/x86_64-linux-gnu '-Wl,-rpath,$here/gcc/lib'"
for name in cc gcc; do launcher $name "'$here/gcc/bin/x86_64-conda-linux-gnu-gcc' $options"; done
for name in c++ g++; do launcher $name "'$here/gcc/bin/x86_64-conda-linux-gnu-g++' $options"; done

maven=3.10.3
mvn -B -q dependency:copy -DoutputDirectory="$here" -Dartifact="org.apache.maven:apache-maven:$maven:tar.gz:bin"
echo "b1700e1b386c37af31b844749c33b478b7074646af6bd7f399eede47538176a1  apache-maven-$maven-bin.tar.gz" | sha256sum --check --quiet
tar -xzf "apache-maven-$maven-bin.tar.gz"
launcher mvn "'$here/apache-maven-$maven/bin/mvn'"
