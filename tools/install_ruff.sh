#!/bin/sh
# Installs ruff, which Debian does not package, from PyPI as BUILD/ruff/bin/ruff. The version is pinned because rules change.
#
#   tools/install_ruff.sh BUILD
set -eu
version=0.17.8
folder=${1:?install_ruff.sh: name a build folder}/ruff
[ "$("$folder/bin/ruff" --version 2>/dev/null)" != "ruff $version" ] || exit 0
python3 -m venv "$folder"
"$folder/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: "ruff==$version"
