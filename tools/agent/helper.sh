# shellcheck shell=bash disable=SC1091,SC2016
# The file ./helper in a task's directory. Tasks written for Digital Rebar source it and expect these names.
set -o errexit -o pipefail
shopt -s extglob globstar nullglob
export LANG=C LANGUAGE=C LC_ALL=C DEBIAN_FRONTEND=noninteractive DEBCONF_NONINTERACTIVE_SEEN=true
export PS4='${BASH_SOURCE}@${LINENO}(${FUNCNAME[0]}): '
for _directory in /usr/local/{bin,sbin} /{bin,sbin} /usr/{bin,sbin}; do
  [[ :$PATH: == *:$_directory:* ]] || PATH=$_directory:$PATH
done

[[ ! -r /etc/os-release ]] || . /etc/os-release
OS_TYPE=${ID:-linux} OS_VER=${VERSION_ID:-}
export OS_TYPE=${OS_TYPE,,} OS_VER=${OS_VER,,}
export OS_NAME=$OS_TYPE-$OS_VER OS_FAMILY=$OS_TYPE INITSTYLE=sysv
case " $OS_TYPE ${ID_LIKE:-} " in
  *" debian "* | *" ubuntu "*) OS_FAMILY=debian ;;
  *" rhel "* | *" fedora "* | *" centos "*) OS_FAMILY=rhel ;;
esac
if command -v systemctl >/dev/null; then INITSTYLE=systemd; fi

# Runs the command unless it has succeeded in the last 24 hours.
if_update_needed() {
  local stamp=$RS_RUNNER_DIR/package-index
  [[ $(find "$stamp" -mtime -1 2>/dev/null) ]] || { "$@" && touch "$stamp"; }
}

install() {
  case $OS_FAMILY in
    debian) if_update_needed apt-get update && apt-get install -y "$@" ;;
    rhel) yum install -y "$@" ;;
    alpine) apk add --update-cache "$@" ;;
    *) echo "install: the package manager of $OS_NAME is not known" >&2 && return 1 ;;
  esac
}

service() { # name, action
  case $INITSTYLE:$2 in
    systemd:*) systemctl "$2" "$1.service" ;;
    *:enable | *:disable) update-rc.d "$1" "$2" ;;
    *) "/etc/init.d/$1" "${@:2}" ;;
  esac
}

get_param() { drpcli machines get "$RS_UUID" param "$1" --aggregate; }
set_param() { drpcli machines set "$RS_UUID" param "$1" to "${2:--}"; }
addr_port() { if [[ $1 == *:* ]]; then printf %s "[$1]:$2"; else printf %s "$1:$2"; fi; }

__sane_exit() { : >"$RS_TASK_DIR/.sane-exit-codes"; }
__exit() { __sane_exit && exit "$1"; }
exit_stop() { __exit 16; }
exit_shutdown() { __exit 32; }
exit_reboot() { __exit 64; }
exit_incomplete() { __exit 128; }
exit_incomplete_shutdown() { __exit 160; }
exit_incomplete_reboot() { __exit 192; }
