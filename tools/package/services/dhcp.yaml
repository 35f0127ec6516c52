# DHCP and TFTP at the virtual IP, from the cluster's subnets, reservations, leases and files. Needs the packages dnsmasq-base
# and ipxe, and holdfastd's boot port (RS_BOOT_PORT in /etc/default/holdfast).
where: active
dnsmasq:
  tftp: true
  loaders: /usr/lib/ipxe
  # Firmware loads iPXE over TFTP. iPXE then loads holdfast.ipxe from the boot port, which selects the machine's boot environment.
  boot:
    bios: undionly.kpxe
    uefi: snponly.efi
    ipxe: holdfast.ipxe
  # Set this to true only where no other DHCP server serves these networks.
  authoritative: false
