#cloud-config
# The same user data for every member, on Debian 12 or 13. Replace the names, the address, the URL and the two secrets; the
# daemon refuses the placeholders. The manual's page start/unattended.md explains each setting.
# Let an autoscaler wait for https://HOST:8092/health/ok-to-destroy before it deletes a host, and for /health/ready after it has
# created one: see operate/replacing-hosts.md.
write_files:
  # The daemon reads this file again and again. LoadCredential= would give it a copy, which hides a replacement.
  - path: /etc/holdfast/cluster-secret
    permissions: "0640"
    content: SECRET # openssl rand -hex 32
  - path: /etc/credstore/holdfast-password
    permissions: "0600"
    content: PW # of the user rocketskates
  # A drop-in applies from the daemon's first start, and leaves the package's own files alone.
  - path: /etc/systemd/system/holdfastd.service.d/cluster.conf
    content: |
      [Service]
      LoadCredential=password:/etc/credstore/holdfast-password
      Environment=RS_HA_PEERS=server-1.example.org,server-2.example.org,server-3.example.org
      Environment=RS_HA_ADDRESS=10.0.0.9/24
      Environment=RS_HA_SECRET_FILE=/etc/holdfast/cluster-secret
      Environment=RS_ADMIN_PASSWORD_FILE=%d/password
  # On your own machine, `holdfast backup key recovery.key --offline` prints the public key. A restore needs that file.
  - path: /etc/systemd/system/holdfast-backup.service.d/site.conf
    content: |
      [Service]
      Environment=RS_BACKUP_PUBLIC_KEY=YOUR_PUBLIC_KEY
      Environment=RS_BACKUP_KEEP=30d
packages: [ca-certificates, curl]
runcmd:
  - curl -fsS --retry 10 --retry-all-errors --output-dir /var/tmp -O 'https://packages.example.org/{holdfastd,holdfast}_0.6.0-1_amd64.deb'
  - groupadd --system --force holdfast && chgrp holdfast /etc/holdfast/cluster-secret
  - apt-get install -y /var/tmp/holdfastd_0.6.0-1_amd64.deb /var/tmp/holdfast_0.6.0-1_amd64.deb
  - systemctl enable --now holdfast-backup.timer
