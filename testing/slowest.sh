#!/bin/sh
# Prints the 20 slowest test classes of the last build.
cd "$(dirname "$0")/.." || exit 1
echo "The slowest test classes, in seconds:"
cat ./*/target/*-reports/*.txt ./*/*/target/*-reports/*.txt 2>/dev/null |
  sed -n 's/^Tests run: .*Time elapsed: \([0-9.]*\) s.* -- in io\.concordkv\./\1 /p' | sort -rn | head -n 20
