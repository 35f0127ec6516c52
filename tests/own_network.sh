#!/bin/sh
# Runs a command in a network namespace of its own, and fails if it tries to send a packet beyond loopback.
#
# The default route of the namespace leads to an interface that is connected to nothing. Where the host allows no namespace, the
# command runs on the host's network, and relies on this check having passed elsewhere.
set -eu
PATH=$PATH:/usr/sbin:/sbin

if [ "${1:-}" != --inside ]; then
  user=
  [ "$(id -u)" -eq 0 ] || user='--map-current-user --keep-caps'
  # shellcheck disable=SC2086 # two options, or none
  if unshare --net $user ip link add outside type veth peer name nowhere 2>/dev/null; then
    exec unshare --net $user "$0" --inside "$@"
  fi
  exec "$@"
fi
shift

# Without link-local addresses, the kernel itself asks for no neighbor.
ip -batch - <<EOF
link set lo up
link add outside type veth peer name nowhere
link set outside addrgenmode none
link set nowhere addrgenmode none
link set outside up
link set nowhere up
address add 198.18.0.2/24 dev outside
route add default dev outside
EOF
ip -6 address add fd6f:7574::2/64 dev outside nodad 2>/dev/null && ip -6 route add default dev outside # a host may lack IPv6

status=0
if [ "$(id -u)" -eq 0 ]; then
  "$@" || status=$?
else
  setpriv --inh-caps=-all --ambient-caps=-all "$@" || status=$?
fi

# The route has no gateway, so each destination has become a neighbor. MLD reports come from the kernel.
destinations=$(ip neighbor show dev outside nud all | cut -d ' ' -f 1 | grep -v '^ff02:' | tr '\n' ' ')
if [ -n "$destinations" ]; then
  echo "own_network.sh: the test sent packets to ${destinations}which may be real hosts: use addresses in 127.0.0.0/8" >&2
  exit 1
fi
exit "$status"
