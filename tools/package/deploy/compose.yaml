# Three members on one host. The manual's page start/containers.md says how to load the image and create the two secrets.
name: holdfast

# A directory, because a container keeps the old content of a mounted file, or Compose secret, when that is replaced by a rename.
x-cluster-secret: &cluster-secret ./secrets/cluster:/run/cluster:ro

x-member: &member
  image: localhost/holdfast:0.6.0
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 45s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  tmpfs: [/tmp]
  secrets: [admin-password]
  networks:
    default:
      aliases: [holdfast] # resolves to every member, and each of them takes writes
  environment:
    RS_HA_PEERS: holdfast-1,holdfast-2,holdfast-3
    RS_HA_SECRET_FILE: /run/cluster/secret
    RS_HA_ADDRESS: holdfast
    RS_HA_LOAD_BALANCED: "true"
    RS_ADMIN_PASSWORD_FILE: /run/secrets/admin-password
    RS_SUPERVISED: "true"
  healthcheck:
    test: [CMD, holdfast, ha, ready]
    interval: 10s
    start_period: 60s

services:
  holdfast-1:
    <<: *member
    hostname: holdfast-1
    volumes: ["data-1:/var/lib/dr-provision", *cluster-secret]
    ports: ["127.0.0.1:8092:8092"]
  holdfast-2:
    <<: *member
    hostname: holdfast-2
    volumes: ["data-2:/var/lib/dr-provision", *cluster-secret]
  holdfast-3:
    <<: *member
    hostname: holdfast-3
    volumes: ["data-3:/var/lib/dr-provision", *cluster-secret]

volumes:
  data-1:
  data-2:
  data-3:

secrets:
  admin-password:
    file: secrets/admin-password
