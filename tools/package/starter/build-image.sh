#!/bin/sh
# Builds the system that the starter pack boots for discovery and installation. It runs in memory, and installs Debian 12 and 13.
#
#   build-image.sh [--mirror URL] [--release bookworm|trixie] [--include PACKAGES] FOLDER
#
# Writes FOLDER/linux and FOLDER/initrd.img. --release is that of the image itself, by default this host's. --include adds packages,
# separated by commas, from main and non-free-firmware. Needs root and mmdebstrap.
set -eu
here=$(dirname "$(realpath "$0")")
fail() { echo "build-image.sh: $1" >&2; exit 1; }

mirror=http://deb.debian.org/debian
release=$(sed -n 's/^VERSION_CODENAME=//p' /etc/os-release)
components=main
# The last line is what the installation needs.
packages=linux-image-amd64,udev,kmod,mount,busybox,udhcpc,iproute2,procps,curl,ca-certificates,jq,zstd,cpio
packages=$packages,mmdebstrap,debian-archive-keyring,gpg,fdisk,e2fsprogs,dosfstools
folder=
while [ $# -gt 0 ]; do
  case $1 in
    --mirror | --release | --include) [ $# -gt 1 ] || fail "$1 needs a value" ;;
  esac
  case $1 in
    --mirror) mirror=$2 && shift ;;
    --release) release=$2 && shift ;;
    --include) packages=$packages,$2 components=main,non-free-firmware && shift ;;
    -h | --help) sed -n '2,/^set /s/^# \{0,1\}//p' "$0" && exit 0 ;;
    -*) fail "unknown option $1 (see --help)" ;;
    *) if [ -z "$folder" ]; then folder=$1; else fail "takes only one folder"; fi ;;
  esac
  shift
done
[ -n "$folder" ] || fail "name the folder for the image (see --help)"
[ "$(id -u)" -eq 0 ] || fail "must be run as root"
[ "$(uname -m)" = x86_64 ] || fail "must be run on an amd64 host"
command -v mmdebstrap >/dev/null || fail "needs mmdebstrap: apt-get install mmdebstrap"
case $release in
  bookworm | trixie) ;;
  *) fail "cannot build from the release '$release': add --release bookworm or --release trixie" ;;
esac

umask 022
mkdir -p "$folder"
work=$(mktemp -d "${TMPDIR:-/var/tmp}/starter.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 1' INT TERM HUP
root=$work/root
chmod 755 "$work" # apt downloads as its own user
# The mounts end with the namespace, also if the build is killed. The whole system is the initrd, so the kernel needs no other.
INITRD=No unshare --mount mmdebstrap --variant=apt --architectures=amd64 --components="$components" --include="$packages" \
  "$release" "$root" "$mirror" || fail "no image was built. If the mirror cannot be reached, name another with --mirror"

mv "$root"/boot/vmlinuz-* "$work/linux"
install -m 755 "$here/init.sh" "$root/init"
for command in reboot poweroff; do # there is no init system to ask
  printf '#!/bin/sh\nsync\nexec busybox %s -f\n' "$command" >"$root/usr/local/sbin/$command"
  chmod 755 "$root/usr/local/sbin/$command"
done
echo starter >"$root/etc/hostname"
: >"$root/etc/resolv.conf"
# All of it stays in memory, so drivers that have no part in an installation are left out.
for modules in "$root"/lib/modules/*; do
  (cd "$modules/kernel" && rm -rf sound drivers/gpu drivers/media drivers/iio drivers/staging drivers/net/wireless net/wireless net/mac80211)
  chroot "$root" depmod "${modules##*/}"
done
rm -rf "${root:?}"/boot/* "$root"/usr/share/locale "$root"/usr/share/man "$root"/usr/share/info
find "$root/usr/share/doc" -type f ! -name copyright -delete
chroot "$root" bash -o pipefail -c 'find . | cpio --quiet -o -H newc | zstd -q -T0 -6' >"$work/initrd.img"
mv "$work/linux" "$work/initrd.img" "$folder/"
printf 'Done. Upload it with: holdfast files upload %s as starter\n' "$(env printf %q "$folder")"
