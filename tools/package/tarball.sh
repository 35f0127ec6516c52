#!/usr/bin/env bash
# Makes the relocatable tarball from the files that debhelper staged for the packages. tools/package.sh calls it.
#
#   tarball.sh DEBIAN_FOLDER FOLDER      fills the new FOLDER and writes FOLDER.tar.gz
#
# It bundles the libraries that the loader finds, with LD_LIBRARY_PATH. Each must belong to a Debian package.
set -euo pipefail
export LC_ALL=C
debian=$1
top=$2
licences=$top/share/licences

mkdir -p "$top"/{bin,lib,systemd} "$licences"
cp "$debian/holdfastd/usr/sbin/holdfastd" "$debian/holdfast/usr/bin/holdfast" "$top/bin/"
# The chaos tool looks for its preloaded libraries beside itself.
cp "$debian"/holdfast-chaos/usr/lib/holdfast-chaos/{holdfast-chaos,clock_shift.so,simulation.so} "$top/bin/"
cp -r "$debian"/{holdfastd,holdfast,holdfast-chaos}/usr/share "$debian/holdfastd/etc" "$top/"
rm -r "$top/share/lintian"
install "$(dirname "$0")/install.sh" "$top/"
install -D -m 644 "$debian/holdfastd.sysusers" "$top/sysusers.d/holdfastd.conf"
# The units name the links that install.sh makes, so they do not depend on where the tarball is unpacked.
for unit in "$debian"/holdfastd.service "$debian"/holdfastd.holdfast-*; do
  name=$(basename "$unit")
  sed -E 's#/usr/(s?bin|share/doc)/holdfast#/usr/local/\1/holdfast#' "$unit" >"$top/systemd/${name/holdfastd.holdfast/holdfast}"
done

libraries=$(ldd "$top"/bin/* | awk '$2 == "=>" { print $1, $3 }' | sort -u)
while read -r name path; do
  [ -f "$path" ] || { echo "tarball.sh: the programs need $name, which is not installed" >&2; exit 1; }
  path=$(realpath "$path")
  package=$({ dpkg-query -S "$path" 2>/dev/null || dpkg-query -S "${path#/usr}"; } | sed -n '$s/: .*//p')
  [ "${package%:*}" != libc6 ] || continue # must match the host's loader
  install -m 644 "$path" "$top/lib/$name"
  install -m 644 "/usr/share/doc/${package%:*}/copyright" "$licences/${package%:*}.copyright"
  dpkg-query -W -f="$name"' ${Package} ${Version} (source: ${source:Package} ${source:Version})\n' "$package" >>"$licences/LIBRARIES"
done <<<"$libraries"
for package in rapidjson-dev libcli11-dev libc6; do # compiled into the programs, and libc6 into the agent
  install -m 644 "/usr/share/doc/$package/copyright" "$licences/$package.copyright"
done
cp -r /usr/share/common-licenses "$licences/" # the copyright files refer to these texts

# Unlike DT_RUNPATH, DT_RPATH also applies to the libraries' own dependencies, so the libraries stay unmodified.
for program in "$top"/bin/*; do
  patchelf --force-rpath --set-rpath "\$ORIGIN/../lib" "$program"
done

tar -c -C "$(dirname "$top")" --format=gnu --sort=name --owner=0 --group=0 --numeric-owner --mode=go-w,a-s \
  --mtime="@$SOURCE_DATE_EPOCH" "$(basename "$top")" | gzip -n >"$top.tar.gz"
