# nginx on every member, serving the replicated files at port 8091. Copy http.conf along with this file.
# It is for clusters without a boot port. That port serves the same files, and the two cannot both use 8091: stop this service
# before you set RS_BOOT_PORT=8091, or change the port here and in http.conf.
where: all
run: [/usr/sbin/nginx, -e, stderr, -p, "{files}/", -c, /etc/holdfast/services/http.conf, -g, "pid {runtime}/nginx.pid;"]
check: http://127.0.0.1:8091/healthz
user: www-data
