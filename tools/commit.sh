#!/bin/sh
# Prints the commit that --version reports. HOLDFAST_COMMIT supplies it for a copy of the sources without git history.
set -eu
cd "$(dirname "$0")/.."
commit=${HOLDFAST_COMMIT:-}
# Without the test for .git, sources unpacked inside another repository would get that repository's commit.
if [ -z "$commit" ] && [ -e .git ]; then
  commit=$(git describe --always --abbrev=8 --dirty --exclude='*' 2>/dev/null) || true
fi
case $commit in
  '' | *[!0-9A-Za-z.+_-]*) echo unknown ;; # the result becomes a C++ string literal
  *) echo "$commit" ;;
esac
