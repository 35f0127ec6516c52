# HAProxy on every member. Store its configuration first: holdfast kv push /usr/share/holdfast/services/lb lb/
where: all
config: lb/
validate: [/usr/sbin/haproxy, -c, -f, "{config}/haproxy.cfg"]
run: [/usr/sbin/haproxy, -W, -db, -f, "{config}/haproxy.cfg"]
reload: SIGUSR2
check: http://127.0.0.1/healthz
user: haproxy
capabilities: [net_bind_service]
