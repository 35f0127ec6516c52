# DHCP and TFTP at the virtual IP, from the cluster's subnets, reservations, leases and files. Needs the package dnsmasq-base.
where: active
dnsmasq:
  tftp: true
