#!/bin/sh
# Makes the unpacked tarball that holds this script the host's Holdfast: links in /usr/local, the user, the units and the
# settings. It starts and restarts nothing, and keeps existing settings. Run it again after moving the folder, or to upgrade.
set -eu
top=$(dirname "$(realpath "$0")")
fail() { echo "install.sh: $1" >&2; exit 1; }

[ $# -eq 0 ] || fail "takes no arguments; see $top/share/doc/holdfastd/start/install.md"
[ "$(id -u)" -eq 0 ] || fail "must be run as root"
command -v systemd-sysusers >/dev/null || fail "needs systemd; without it, run $top/bin/holdfastd directly"
[ ! -e /usr/sbin/holdfastd ] || fail "the package holdfastd is installed; remove it first"
case "$top/" in
  /home/* | /root/* | /run/* | /tmp/* | /var/tmp/*) fail "the units cannot use $top; move the folder, for example to /opt" ;;
esac
[ -z "$(find "$top" ! -user root -print -quit)" ] || fail "root must own the programs: chown -R root: $top"

umask 022
install -D -m 644 -t /usr/local/lib/sysusers.d "$top/sysusers.d/holdfastd.conf"
systemd-sysusers /usr/local/lib/sysusers.d/holdfastd.conf
runuser -u holdfast -- "$top/bin/holdfastd" --version || fail "the user holdfast cannot run $top/bin/holdfastd"

mkdir -p /usr/local/sbin /usr/local/bin /etc/holdfast/backup.d /etc/holdfast/services
ln -sfT "$top/bin/holdfastd" /usr/local/sbin/holdfastd
for file in bin/holdfast bin/holdfast-chaos share/holdfast share/holdfast-chaos share/doc/holdfastd share/man/man1/holdfast.1.gz \
  share/man/man1/holdfast-chaos.1.gz share/man/man8/holdfastd.8.gz; do
  mkdir -p "$(dirname "/usr/local/$file")"
  ln -sfT "$top/$file" "/usr/local/$file"
done
for file in etc/default/holdfast etc/needrestart/conf.d/holdfast.conf; do
  [ -e "/$file" ] || install -D -m "$(stat -c %a "$top/$file")" "$top/$file" "/$file"
done
install -D -m 644 -t /usr/local/lib/systemd/system "$top"/systemd/*
[ ! -d /run/systemd/system ] || systemctl daemon-reload
echo "Installed. To start a new node: systemctl enable --now holdfastd. To restart a running cluster: holdfast ha upgrade."
