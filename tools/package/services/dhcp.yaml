# DHCP and TFTP at the virtual IP, from the cluster's subnets, reservations, leases and files. Needs the package dnsmasq-base.
where: active
dnsmasq:
  tftp: true
  # Firmware loads iPXE, which then runs your script. Upload all three; the package ipxe has the loaders in /usr/lib/ipxe.
  boot:
    bios: files/undionly.kpxe
    uefi: files/ipxe.efi
    ipxe: files/boot.ipxe
  # Only where no other DHCP server serves these networks:
  # authoritative: true
