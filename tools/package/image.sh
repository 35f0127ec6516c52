#!/usr/bin/env bash
# Makes a container image from the tarball, as an archive for `docker load` or `podman load`. It needs no container engine.
#
#   image.sh TARBALL IMAGE.tar
#
# The image holds the tarball and the libraries that it expects of the host, which are this host's glibc. It has no shell.
set -euo pipefail
export LC_ALL=C
[ $# -eq 2 ] || { echo "usage: image.sh TARBALL IMAGE.tar" >&2; exit 2; }
readonly user=65532 data=/var/lib/dr-provision
epoch=${SOURCE_DATE_EPOCH:-$(stat -c %Y "$1")}
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root
top=$root/opt/holdfast
blobs=$work/archive/blobs/sha256
umask 022
mkdir -p "$top/share/licences" "$blobs" "$root"/{dev,etc,proc,run,sys,tmp,var/lib} "$work/data$data"

tar -x -f "$1" -C "$top" --strip-components=1 --no-same-owner
version=$("$top/bin/holdfastd" --version | cut -d ' ' -f 2) ||
  { echo "image.sh: $1 is not a Holdfast tarball that runs on this host" >&2; exit 1; }
rm -rf "${top:?}"/{etc,install.sh,systemd,sysusers.d,bin/holdfast-chaos,bin/*.so,share/holdfast-chaos}
libraries=$(env -u LD_LIBRARY_PATH ldd "$top"/bin/* | awk '/^\t/ { print $2 == "=>" ? $3 : $1 }' | sort -u)
while read -r path; do
  case $path in
    "$top"/* | [!/]*) ;;
    /lib* | /usr/lib*) install -D "$path" "$root$path" ;;
    *) install -D -t "$root/usr/lib" "$path" ;; # the image has no ld.so.cache, so its loader searches only the default folders
  esac
done <<<"$libraries"
install -m 644 /usr/share/doc/libc6/copyright "$top/share/licences/libc6.copyright"
dpkg-query -W -f='libc.so.6 ${Package} ${Version} (source: ${source:Package} ${source:Version})\n' \
  "libc6:$(dpkg --print-architecture)" >>"$top/share/licences/LIBRARIES"
printf 'root:x:0:0::/:/sbin/nologin\nholdfast:x:%s:%s::%s:/sbin/nologin\n' "$user" "$user" "$data" >"$root/etc/passwd"
printf 'root:x:0:\nholdfast:x:%s:\n' "$user" >"$root/etc/group"
echo 'hosts: files dns' >"$root/etc/nsswitch.conf"
chmod 1777 "$root/tmp"

pack() { tar --format=gnu --sort=name --numeric-owner --mtime="@$epoch" "$@"; }
pack -c -f "$work/layer" -C "$root" --owner=0 --group=0 .
# A new named volume takes its owner from this directory.
pack -r -f "$work/layer" -C "$work/data" --owner="$user" --group="$user" --mode=700 ".$data"

# Moves a file among the blobs, and sets `digest` and `descriptor`.
add_blob() { # file, media type
  digest=$(sha256sum <"$1" | cut -d ' ' -f 1)
  descriptor="\"mediaType\":\"application/vnd.oci.image.$2\",\"digest\":\"sha256:$digest\",\"size\":$(stat -c %s "$1")"
  mv "$1" "$blobs/$digest"
}
add_blob "$work/layer" layer.v1.tar
layer=$digest layer_descriptor=$descriptor
cat >"$work/config" <<END
{"architecture":"$(dpkg --print-architecture)","os":"linux","created":"$(date -u -d "@$epoch" +%FT%TZ)",
 "config":{"User":"$user:$user","Entrypoint":["/opt/holdfast/bin/holdfastd"],"WorkingDir":"$data",
  "Env":["PATH=/opt/holdfast/bin","HOME=$data","RS_REMOTE_DEFAULT_PASSWORD=false"],
  "ExposedPorts":{"8092/tcp":{},"8093/tcp":{}},"Volumes":{"$data":{}}},
 "rootfs":{"type":"layers","diff_ids":["sha256:$layer"]}}
END
add_blob "$work/config" config.v1+json
config=$digest
echo "{\"schemaVersion\":2,\"mediaType\":\"application/vnd.oci.image.manifest.v1+json\",\"config\":{$descriptor},
 \"layers\":[{$layer_descriptor}]}" >"$work/manifest"
add_blob "$work/manifest" manifest.v1+json

# The OCI layout, and manifest.json for Docker before version 25. With localhost/ in the name, no engine pulls a stranger's image.
name=localhost/holdfast:$version
cd "$work/archive"
echo '{"imageLayoutVersion":"1.0.0"}' >oci-layout
echo "{\"schemaVersion\":2,\"manifests\":[{$descriptor,\"annotations\":{\"io.containerd.image.name\":\"$name\",
 \"org.opencontainers.image.ref.name\":\"$name\"}}]}" >index.json
echo "[{\"Config\":\"blobs/sha256/$config\",\"RepoTags\":[\"$name\"],\"Layers\":[\"blobs/sha256/$layer\"]}]" >manifest.json
cd - >/dev/null
pack -c -f "$2" -C "$work/archive" --owner=0 --group=0 blobs index.json manifest.json oci-layout
