#!/bin/sh
# Makes BUILD/python, a virtual environment of the `python3` in PATH with the packages of python-packages.txt. Safe to repeat.
#
#   tools/install_python.sh BUILD
set -eu
folder=${1:?install_python.sh: name a build folder}/python
packages=$(dirname "$0")/python-packages.txt
wanted="$(python3 --version) $(cksum <"$packages")"
[ "$(cat "$folder/installed" 2>/dev/null)" != "$wanted" ] || exit 0
python3 -m venv --clear "$folder"
"$folder/bin/pip" install --quiet --disable-pip-version-check --only-binary :all: --requirement "$packages"
echo "$wanted" >"$folder/installed"
