#!/usr/bin/env bash
# Installs what Holdfast is built and tested with on Debian 12 or 13. Ubuntu 24.04's names are accepted, but untested.
# Safe to repeat; asks apt for nothing when everything is there.
#
#   ./tools/deps.sh [--list] [build | netboot | package | test | all | soak | bench]
#
# `build` is enough for the demo, `test` for test.sh, and `all`, the default, for test.sh --all.
# --list prints the set and installs nothing.
# `run`, `run-vip` and `run-netboot` are for the demos from a tarball.
set -euo pipefail

# Entries have the syntax of a Depends field.
build_packages=(g++ meson ninja-build pkgconf ccache lld git patch python3 python3-venv python3-yaml curl iproute2
  libcaf-dev 'libboost1.81-dev | libboost-dev (>= 1.81)' libssl-dev rapidjson-dev libspdlog-dev libfmt-dev libcli11-dev
  libre2-dev libwslay-dev libmnl-dev libcap-dev libncurses-dev libxxhash-dev libjemalloc-dev libarchive-dev
  'libboost-url1.81-dev | libboost-url-dev (>= 1.81)' libseccomp-dev
  libnghttp2-dev libprotobuf-dev protobuf-compiler libsodium-dev libutf8proc-dev libyaml-dev zlib1g-dev libzstd-dev doctest-dev
  libbenchmark-dev)
packaging_packages=(build-essential debhelper patchelf)
service_packages=(dnsmasq-base ipxe nginx-light)
guest_packages=(qemu-system-x86 ipxe-qemu ovmf 'debian-installer-12-netboot-amd64 | debian-installer-13-netboot-amd64')
test_packages=(iptables iputils-arping tcpdump strace jq
  openssl ca-certificates e2fsprogs dosfstools fdisk btrfs-progs mount attr procps libfuse3-dev tmux libarchive-tools genisoimage
  etcd-server etcd-client
  "${service_packages[@]}" haproxy busybox rclone)
gate_packages=("${test_packages[@]}" clang libclang-rt-dev clang-format clang-tidy 'clang-tidy-22 | clang-tidy (>= 1:19)' shellcheck fish zsh
  'chromium | chromium-browser' 'chromium-driver | chromium-chromedriver')
soak_packages=("${guest_packages[@]}" openssh-client
  patroni python3-etcd postgresql lintian mmdebstrap debian-archive-keyring prometheus
  libyaml-cpp-dev python3-grpcio python3-protobuf python3-h2 python3-selenium) # these build and test earlier releases
bench_packages=(keepalived wrk rsync syncthing postgresql
  nats-server redis-server time pacemaker pacemaker-cli-utils corosync resource-agents)

list=no
if [ "${1:-}" = --list ]; then
  list=yes
  shift
fi
case "${1:-all}" in
  run) wanted=(curl) ;;
  run-vip) wanted=(curl python3 iproute2) ;;
  run-netboot) wanted=(curl python3 python3-yaml iproute2 "${service_packages[@]}" "${guest_packages[@]}") ;;
  build) wanted=("${build_packages[@]}") ;;
  netboot) wanted=("${build_packages[@]}" "${service_packages[@]}" "${guest_packages[@]}") ;;
  test) wanted=("${build_packages[@]}" "${test_packages[@]}") ;;
  all) wanted=("${build_packages[@]}" "${gate_packages[@]}") ;;
  package) wanted=("${build_packages[@]}" "${packaging_packages[@]}") ;;
  soak) wanted=("${build_packages[@]}" "${gate_packages[@]}" "${packaging_packages[@]}" "${soak_packages[@]}") ;;
  bench) wanted=("${build_packages[@]}" "${gate_packages[@]}" "${bench_packages[@]}") ;;
  *) echo "deps.sh: unknown set '$1' (build, netboot, package, test, all, soak or bench)" >&2; exit 2 ;;
esac
if [ "$list" = yes ]; then
  printf '%s\n' "${wanted[@]}"
  exit 0
fi

declare -A installed
while read -r status name version; do
  [ "$status" != installed ] || installed[$name]=$version
done < <(dpkg-query -W -f='${db:Status-Status} ${Package} ${Version}\n' 2>/dev/null)

satisfied() { # entry
  local name relation version
  while IFS=' ()' read -r name relation version; do
    [ -n "${installed[$name]:-}" ] || continue
    if [ -z "$relation" ] || dpkg --compare-versions "${installed[$name]}" "$relation" "$version"; then
      return 0
    fi
  done <<<"${1//|/$'\n'}"
  return 1
}

missing=
for entry in "${wanted[@]}"; do
  satisfied "$entry" || missing+=${missing:+, }$entry
done
if [ -z "$missing" ]; then
  exit 0
fi
if ! command -v apt-get >/dev/null; then
  echo "deps.sh: this is not a Debian system; install the equivalents of these Debian packages: $missing" >&2
  exit 1
elif [ "$(id -u)" -eq 0 ]; then
  run=()
elif command -v sudo >/dev/null; then
  run=(sudo)
else
  echo "deps.sh: packages are missing and this user may not install them. As root, run:" >&2
  echo "  apt-get update && apt-get satisfy --no-install-recommends '$missing'" >&2
  exit 1
fi
echo "Installing: $missing"

# Installing a server package must not start that server, and only policy-rc.d prevents it. An administrator's own policy
# is left in place. This one affects no other run of apt, even if a crash leaves it behind.
policy=/usr/sbin/policy-rc.d
if [ ! -e "$policy" ] && [ ! -L "$policy" ]; then
  trap '"${run[@]}" rm -f "$policy"' EXIT
  "${run[@]}" tee "$policy" >/dev/null <<'END'
#!/bin/sh
[ -z "$HOLDFAST_START_NO_SERVICES" ] || exit 101
END
  "${run[@]}" chmod 755 "$policy"
fi
"${run[@]}" apt-get update -qq
# `env` comes after sudo, which drops the caller's variables. apt explains conflicts on standard output.
output=$("${run[@]}" env DEBIAN_FRONTEND=noninteractive HOLDFAST_START_NO_SERVICES=1 \
  apt-get satisfy -y -q --no-install-recommends "$missing") || {
  tail -n 30 <<<"$output" >&2
  exit 1
}
