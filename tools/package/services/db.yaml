# Debian 12's PostgreSQL on the active member. Each host has its own data, which Holdfast does not replicate.
where: active
run: [/usr/lib/postgresql/15/bin/postgres, -c, config_file=/etc/postgresql/15/main/postgresql.conf]
check: [/usr/lib/postgresql/15/bin/pg_isready, --quiet]
user: postgres
writable_paths: [/var/lib/postgresql, /run/postgresql]
# A fast shutdown: it ends the sessions and writes a checkpoint.
stop_signal: SIGINT
stop_timeout: 5m
# Crash recovery can take long.
start_timeout: 5m
ttl: 15s
