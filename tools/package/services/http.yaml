# nginx on every member, serving the replicated files at port 8091. Copy http.conf along with this file.
where: all
run: [/usr/sbin/nginx, -e, stderr, -p, "{files}/", -c, /etc/holdfast/services/http.conf, -g, "pid {runtime}/nginx.pid;"]
check: http://127.0.0.1:8091/healthz
user: www-data
