# Discovers machines and installs Debian on them. Both run in the image that build-image.sh makes.
# Params reach scripts as base64, and iPXE only if their schema rules out its special characters.
meta:
  Name: starter
  Version: 0.6.0
  Description: Discovery and unattended installation of Debian 12 and 13 on amd64
sections:
  params:
    starter/ssh-keys:
      Name: starter/ssh-keys
      Meta: &user-only {holdfast/user-only: "true"}
      Description: Public keys that may log in as root, one per line
      Schema: {type: string, pattern: '(^|\s)(ssh|ecdsa|sk)-\S+ AAAA'}
    starter/disk:
      Name: starter/disk
      Meta: *user-only
      Description: The disk to erase, such as /dev/disk/by-id/NAME; empty for the only fixed disk
      Schema: {type: string, pattern: '^(/dev/.+)?$', default: ""}
    starter/mirror:
      Name: starter/mirror
      Meta: *user-only
      Description: URL of the Debian mirror
      Schema: {type: string, pattern: '^https?://\S+$', default: "http://deb.debian.org/debian"}
    starter/security-mirror:
      Name: starter/security-mirror
      Meta: *user-only
      Description: URL of Debian's security archive; empty for no security or stable updates
      Schema: {type: string, pattern: '^(https?://\S+)?$', default: "http://security.debian.org/debian-security"}
    starter/components:
      Name: starter/components
      Meta: *user-only
      Description: The archive's components, separated by spaces
      Schema: {type: string, pattern: '^[a-z-]+( [a-z-]+)*$', default: main non-free-firmware}
    starter/packages:
      Name: starter/packages
      Meta: *user-only
      Description: Further packages to install, separated by spaces or commas
      Schema: {type: string, pattern: '^\s*([a-z0-9][a-z0-9.+-]*[\s,]*)*$', default: ""}
    holdfast/agent-timeout:
      Name: holdfast/agent-timeout
      Description: How long a task may wait for its agent until doctor reports that, such as 2h; 30m if it is not set
      Schema: {type: string, pattern: '^([0-9]+(ms|s|m|h|d|w))+$'}
    starter/kernel-args:
      Name: starter/kernel-args
      Meta: *user-only
      Description: Kernel arguments for discovery, the installer and the installed system
      Schema: {type: string, pattern: '^[A-Za-z0-9 ,.:=/@+_-]*$', default: ""}
    starter/proxy:
      Name: starter/proxy
      Meta: *user-only
      Description: URL of the HTTP proxy through which the installer and the installed system's APT reach the mirrors
      Schema: {type: string, pattern: '^(https?://[A-Za-z0-9._~%:@/+\[\]-]+)?$', default: ""}
    starter/root-password-hash:
      Name: starter/root-password-hash
      Meta: *user-only
      Description: Root's password for the console of the image and the installed system, as `openssl passwd -6` prints it
      Schema: {type: string, pattern: '^(\$[0-9a-z]+\$[A-Za-z0-9./=$]+)?$', default: ""}

  workflows:
    discover:
      Name: discover
      Description: Reports a machine's hardware, and waits for another workflow
      Stages: [starter-discover]
    debian-12-install:
      Name: debian-12-install
      Description: Erases one disk and installs Debian 12
      Stages: [starter-debian-12, starter-installed]
    debian-13-install:
      Name: debian-13-install
      Description: Erases one disk and installs Debian 13
      Stages: [starter-debian-13, starter-installed]

  stages:
    starter-discover:
      Name: starter-discover
      BootEnv: starter-discovery
      Tasks: [starter-inventory]
    starter-debian-12:
      Name: starter-debian-12
      BootEnv: starter-debian-12-install
      Tasks: [starter-select-disk, starter-install, starter-configure]
    starter-debian-13:
      Name: starter-debian-13
      BootEnv: starter-debian-13-install
      Tasks: [starter-select-disk, starter-install, starter-configure]
    starter-installed:
      Name: starter-installed
      BootEnv: local
      Tasks: [starter-inventory]

  bootenvs:
    starter-unknown:
      Name: starter-unknown
      Description: Registers an unknown machine
      OnlyUnknown: true
      OS: {Name: starter}
      Kernel: starter/linux
      Initrds: [starter/initrd.img]
      Templates:
        - {Name: ipxe, Path: default.ipxe, ID: starter.ipxe.tmpl}
        - {Name: script, Path: starter/boot.sh, ID: starter-boot.sh.tmpl}
        - {Name: settings, Path: starter/settings.sh, ID: starter-settings.sh.tmpl}
    starter-discovery:
      Name: starter-discovery
      Meta: &checks-orders {holdfast/checks-orders: "true"}
      Description: Runs the agent in memory
      OS: {Name: starter}
      Kernel: starter/linux
      Initrds: [starter/initrd.img]
      Templates: &machine-files
        - {Name: ipxe, Path: '{{.Machine.MacAddr "ipxe"}}.ipxe', ID: starter.ipxe.tmpl}
        - {Name: script, Path: '{{.Machine.Path}}/boot.sh', ID: starter-boot.sh.tmpl}
        - {Name: settings, Path: '{{.Machine.Path}}/settings.sh', ID: starter-settings.sh.tmpl}
    starter-debian-12-install:
      Name: starter-debian-12-install
      Meta: *checks-orders
      OS: {Name: debian-12, Family: debian, Version: "12", Codename: bookworm}
      Kernel: starter/linux
      Initrds: [starter/initrd.img]
      Templates: *machine-files
    starter-debian-13-install:
      Name: starter-debian-13-install
      Meta: *checks-orders
      OS: {Name: debian-13, Family: debian, Version: "13", Codename: trixie}
      Kernel: starter/linux
      Initrds: [starter/initrd.img]
      Templates: *machine-files

  tasks:
    starter-inventory:
      Name: starter-inventory
      Description: Prints the machine's hardware and addresses
      Templates:
        - Name: script
          Contents: |
            #!/bin/sh
            {{template "starter-status.sh.tmpl" .}}
            for field in sys_vendor product_name product_serial; do
              echo "$field: $(cat /sys/class/dmi/id/$field 2>/dev/null)"
            done
            echo "processors: $(grep -c ^processor /proc/cpuinfo), $(sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1)"
            grep MemTotal /proc/meminfo
            echo "kernel: $(uname -r)"
            lsblk -o NAME,SIZE,TYPE,MODEL,SERIAL
            ip -brief addr
    starter-select-disk:
      Name: starter-select-disk
      Description: Chooses the disk to erase
      RequiredParams: [starter/ssh-keys]
      Templates:
        - Name: script
          Contents: |
            #!/bin/sh
            set -eu
            {{template "starter-status.sh.tmpl" .}}
            {{template "starter-guard.sh.tmpl" .}}
            {{template "starter-disk.sh.tmpl" .}}
    starter-install:
      Name: starter-install
      Description: Erases the chosen disk, installs Debian, and leaves it mounted at /target
      Templates:
        - Name: script
          Contents: |
            #!/bin/bash
            set -euo pipefail
            {{template "starter-status.sh.tmpl" .}}
            {{template "starter-guard.sh.tmpl" .}}
            text() { base64 -d <<<"$1"; }
            release={{.Env.OS.Codename}}
            mirror=$(text '{{.Param "starter/mirror" | b64enc}}')
            security=$(text '{{.Param "starter/security-mirror" | b64enc}}')
            components=$(text '{{.Param "starter/components" | b64enc}}')
            proxy=$(text '{{.Param "starter/proxy" | b64enc}}')
            [[ $proxy != http://* || $proxy =~ :[0-9]+/?$ ]] || proxy=${proxy%/}:80 # APT's default port, but not curl's
            [ -z "$proxy" ] || export http_proxy=$proxy https_proxy=$proxy
            export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
            {{template "starter-disk.sh.tmpl" .}}
            retry="Correct the cause, and run: holdfast machines update $RS_UUID '{\"Runnable\": true}'"

            echo "deb $mirror $release $components" >sources.list
            [ -z "$security" ] || printf 'deb %s\n' "$mirror $release-updates $components" "$security $release-security $components" >>sources.list
            if [ -d /sys/firmware/efi ]; then grub=grub-efi-amd64; else grub=grub-pc; fi
            packages="linux-image-amd64 $grub systemd-sysv systemd-resolved systemd-timesyncd udev dbus e2fsprogs dosfstools zstd"
            packages+=" openssh-server libpam-systemd ca-certificates curl iproute2 procps less nano"
            packages+=" $(text '{{.Param "starter/packages" | b64enc}}' | tr -s '[:space:],' ' ')"

            # APT runs outside the new system, and verifies the mirror with this image's keys.
            apt_get() {
              apt-get -o Dir::Etc::SourceList="$PWD/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State="$PWD/apt" \
                -o Dir::State::status=/dev/null -o Dir::Cache="$PWD/apt" -o APT::Sandbox::User=root -o Acquire::Languages=none \
                -o APT::Install-Recommends=false -o Acquire::ForceHash=SHA256 "$@"
            }
            advice=$retry
            [ -n "$erased" ] || advice="Nothing was erased. To boot the old system, run: holdfast machines cancel-install $RS_UUID"$'\n'$retry
            echo "Checking the mirror and the packages. ${erased:-Nothing is erased yet.}"
            cat sources.list
            mkdir -p apt/lists/partial apt/archives/partial
            apt_get -q --error-on=any update
            apt_get -qq --print-uris install '?or(?essential,?priority(required),?exact-name(udev))' $packages >uris
            # All packages together may not fit into memory, so none is kept.
            while read -r uri _ _ hash; do
              uri=${uri//\'/}
              curl -fsSL -g --retry 3 --connect-timeout 30 --speed-time 120 -o package "$uri" || { echo "Cannot load $uri" && exit 1; }
              sha256sum --status -c <<<"${hash#SHA256:}  package" || { echo "$uri has the wrong checksum" && exit 1; }
            done <uris
            rm -rf apt package

            ! mountpoint -q /target || umount -R /target
            partitions() { lsblk -nrpo NAME,TYPE "$device" | sed -n 's/ part$//p' | sort -V; }
            # After a power loss, the order still covers its own system, unless that has been mounted anywhere but here.
            is_unfinished() {
              root=$(partitions | sed -n 3p)
              [ -n "$root" ] || return
              case $(probe TYPE "$root") in
                ext4) grep -qE '^Last mounted on: +(/target|<not available>)$' <<<"$(dumpe2fs -h "$root" 2>/dev/null)" ;;
                ?*) false ;;
              esac
            }
            advice= # a refusal has its own
            order=$("$STARTER_FOLDER/holdfast-agent" use-order "$disk" --param "starter/disk=$wanted" --label "$(probe PTUUID "$device")" \
              $(! is_unfinished || echo --unfinished) $([ -n "$wanted$remembered" ] || echo --guessed))
            advice=$retry
            echo "Erasing $disk"
            partitions | xargs -r wipefs -q -a
            sfdisk -q --lock --wipe always --wipe-partitions always "$device" <<END
            label: gpt
            label-id: $order
            size=1MiB, type=21686148-6449-6E6F-744E-656564454649, name=bios
            size=512MiB, type=uefi, name=efi
            type=linux, name=root
            END
            udevadm settle
            mapfile -t made < <(partitions)
            mkfs.vfat -F 32 "${made[1]}"
            mkfs.ext4 -q -F "${made[2]}"
            modprobe -a ext4 vfat
            mkdir -p /target
            mount -t ext4 "${made[2]}" /target
            cat >fstab <<END
            UUID=$(blkid -p -s UUID -o value "${made[2]}") / ext4 errors=remount-ro 0 1
            UUID=$(blkid -p -s UUID -o value "${made[1]}") /boot/efi vfat umask=0077 0 2
            END
            mmdebstrap --variant=minbase --include="$packages" --verbose --setup-hook='mkdir -p "$1/etc" && cp fstab "$1/etc"' \
              "$release" /target - <sources.list
            if [ -n "$proxy" ]; then
              mkdir -p /target/etc/apt/apt.conf.d
              printf 'Acquire::%s::Proxy "%s";\n' http "$proxy" https "$proxy" >/target/etc/apt/apt.conf.d/80proxy
            fi

            mkdir -p /target/boot/efi /target/etc/default/grub.d /run/systemd/resolve
            mount -t vfat "${made[1]}" /target/boot/efi
            for folder in dev proc sys run; do mount --bind /$folder /target/$folder; done
            cp /etc/resolv.conf /run/systemd/resolve/stub-resolv.conf # for later tasks that enter /target
            echo 'GRUB_CMDLINE_LINUX="{{regexReplaceAll "[^A-Za-z0-9 ,.:=/@+_-]" (.Param "starter/kernel-args") ""}}"' >/target/etc/default/grub.d/starter.cfg
            # The settings are for GRUB's upgrades. The network must stay first in the boot order, or a reinstall would never begin.
            chroot /target debconf-set-selections <<END
            $grub grub-pc/install_devices multiselect $disk
            $grub grub2/update_nvram boolean false
            $grub grub2/force_efi_extra_removable boolean true
            END
            if [ $grub = grub-pc ]; then
              chroot /target grub-install --target=i386-pc "$device"
            else
              chroot /target grub-install --target=x86_64-efi --no-nvram --force-extra-removable
            fi
            chroot /target update-grub
            # The old system is gone. The boot script ends its tokens, and starts the agent with a new one.
            touch "$STARTER_FOLDER/revoke"
            trap - EXIT
            exit 16
    starter-configure:
      Name: starter-configure
      Description: Gives the system in /target its name, network, SSH keys and agent
      RequiredParams: [starter/ssh-keys]
      Templates:
        - Name: script
          Contents: |
            #!/bin/bash
            set -euo pipefail
            {{template "starter-status.sh.tmpl" .}}
            {{template "starter-guard.sh.tmpl" .}}
            mountpoint /target
            name={{regexReplaceAll "[^A-Za-z0-9]+" .Machine.ShortName "-" | trunc 63 | trimAll "-" | default "debian"}}
            echo $name >/target/etc/hostname
            printf '127.0.0.1 localhost\n::1 localhost\n127.0.1.1 %s\n' $name >/target/etc/hosts
            echo LANG=C.UTF-8 >/target/etc/default/locale
            cat >/target/etc/systemd/network/50-starter.network <<END
            [Match]
            PermanentMACAddress=$STARTER_MAC

            [Network]
            DHCP=ipv4

            [DHCPv4]
            ClientIdentifier=mac
            UseDomains=yes
            END
            chroot /target systemctl enable systemd-networkd
            "$STARTER_FOLDER/holdfast-agent" install --root /target --revoke-at-start
            hash='{{template "starter-password.tmpl" .}}'
            [ -z "$hash" ] || chroot /target chpasswd -e <<<"root:$hash"
            # The installed system may reach no time server.
            [ ! -e "$STARTER_FOLDER/clock-set" ] || busybox hwclock -u -w || echo "The firmware's clock could not be set."
            install -d -m 700 /target/root/.ssh
            { base64 -d <<<'{{.Param "starter/ssh-keys" | b64enc}}' && echo; } | sed 's/\xef\xbb\xbf//; s/\r//' >/target/root/.ssh/authorized_keys
            chmod 600 /target/root/.ssh/authorized_keys
            echo "SSH host keys:"
            chroot /target sh -c 'for key in /etc/ssh/ssh_host_*.pub; do ssh-keygen -l -f "$key"; done'
            sync

  templates:
    starter-url.tmpl:
      ID: starter-url.tmpl
      Contents: '{{if .Env.OnlyUnknown}}{{.ProvisionerURL}}/starter{{else}}{{.Machine.Url}}{{end}}'
    starter-guard.sh.tmpl:
      ID: starter-guard.sh.tmpl
      Contents: |-
        case ${STARTER_FOLDER:+${RS_BOOTENV:-}} in
          *-install) ;;
          *) echo "This task runs only in an installer of the starter pack. Assign the workflow debian-12-install or debian-13-install." && exit 1 ;;
        esac
    # mount and lsblk fail with status 32, which would ask the agent to power the machine off.
    starter-status.sh.tmpl:
      ID: starter-status.sh.tmpl
      Contents: |-
        advice=
        trap '[ $? -eq 0 ] || { [ -z "$advice" ] || echo "$advice"; exit 1; }' EXIT
    starter-password.tmpl:
      ID: starter-password.tmpl
      Contents: '{{regexReplaceAll "[^A-Za-z0-9./=$]" (.Param "starter/root-password-hash") ""}}'
    # Sets `disk` to a name that is the same at every boot, and `device` to the present one.
    starter-disk.sh.tmpl:
      ID: starter-disk.sh.tmpl
      Contents: |-
        wanted=$(echo '{{.Param "starter/disk" | b64enc}}' | base64 -d)
        remembered=$(echo '{{index .Machine.Meta "holdfast/system-disk" | default "" | b64enc}}' | base64 -d)
        installed=$(echo '{{index .Machine.Meta "holdfast/installed" | default "" | b64enc}}' | base64 -d)
        erased='{{if index .Machine.Meta "holdfast/erased"}}An earlier attempt has erased the old system.{{end}}'
        probe() { blkid -p -s "$1" -o value "$2" || true; }
        refuse() {
          echo "$1 ${erased:-Nothing was erased.} To continue, run:"
          echo "  holdfast machines set $RS_UUID param starter/disk to PATH"
          echo "  holdfast machines update $RS_UUID '{\"Runnable\": true}'"
          exit 1
        }
        # A name such as /dev/sda passes to the next disk when one fails, so it proves nothing.
        is_system_disk() {
          case $remembered in
            *" $(probe PTUUID "$device")") ;;
            /dev/disk/by-id/*) [ "$(readlink -f "${remembered% *}")" = "$device" ] ;;
            ?*) false ;;
            # An earlier version of this pack remembered no disk, but gave it these partitions.
            *) [ "$installed" = "${installed#*debian-1[23]}" ] || sfdisk -d "$device" 2>/dev/null | grep -q 'name="bios"' ;;
          esac
        }

        udevadm settle || true
        "$STARTER_FOLDER/holdfast-agent" disks >disks
        count=0 fixed=0 disk=
        echo "Disks:"
        while read -r name node size kind contents model; do
          echo "  $name: ${node#/dev/}, $size MiB, $kind, $(echo "$contents" | sed 's/data/holds data/') $model"
          count=$((count + 1))
          [ "$kind" != fixed ] || fixed=$((fixed + 1))
          if [ -z "$wanted" ] && [ "$kind" = fixed ] || [ "$(readlink -f "$wanted")" = "$node" ]; then
            disk=$name device=$node chosen_contents=$contents
          fi
        done <disks
        if [ -z "$wanted" ]; then
          [ $fixed -eq 1 ] || refuse "This machine has $fixed fixed disks, so the param starter/disk must name one."
          [ "$chosen_contents" = empty ] || is_system_disk ||
            refuse "$disk holds data, and is not the disk that this machine was installed on. Check that no disk has failed."
        elif [ -z "$disk" ]; then
          refuse "The param starter/disk names $wanted, which is none of these disks."
        elif [ ! -L "$wanted" ] && [ "$disk" != "$device" ] && [ $count -gt 1 ]; then
          refuse "The name $wanted can mean another disk at the next boot. It is now $disk."
        elif [ ! -L "$wanted" ] && [ "$disk" != "$device" ] && [ "$chosen_contents" = data ] && ! is_system_disk; then
          refuse "The name $wanted now means $disk, which holds data and is not the disk that this machine was installed on."
        fi
        echo "Installing on $disk"
        echo "$disk" >"$STARTER_FOLDER/disk"
    # .ApiCA fails here, where iPXE shows the error. iPXE does not repeat a download that a failover has interrupted, so the script does.
    starter.ipxe.tmpl:
      ID: starter.ipxe.tmpl
      Contents: |
        #!ipxe
        {{$_ := .ApiCA -}}
        :start
        imgfree
        kernel --timeout 20000 {{.ProvisionerURL}}/files/starter/linux initrd=initrd.img BOOTIF=01-${netX/mac:hexhyp} starter.script={{template "starter-url.tmpl" .}}/boot.sh panic=60 quiet {{.Param "starter/kernel-args"}} || goto again
        initrd --timeout 20000 {{.ProvisionerURL}}/files/starter/initrd.img || goto again
        boot ||
        :again
        echo Holdfast: the image could not be loaded. If this repeats, run holdfast doctor.
        sleep 10
        goto start
    starter-settings.sh.tmpl:
      ID: starter-settings.sh.tmpl
      Contents: |
        export RS_ENDPOINT="$(echo '{{.ApiURL | b64enc}}' | base64 -d)"
        {{if .Env.OnlyUnknown -}}
        export RS_TOKEN='{{.GenerateToken}}'
        {{- else -}}
        export RS_TOKEN='{{.GenerateInfiniteToken}}' RS_UUID='{{.Machine.UUID}}'
        {{- end}}
        echo '{{.ApiCA | b64enc}}' | base64 -d >"$RS_CA"
    # The machine reboots when this script ends.
    starter-boot.sh.tmpl:
      ID: starter-boot.sh.tmpl
      Contents: |
        #!/bin/bash
        export STARTER_FOLDER=${STARTER_FOLDER:-/var/lib/starter}
        export RS_INVENTORY=true RS_CA=$STARTER_FOLDER/ca.crt RS_BOOTENV={{if .Env.OnlyUnknown}}starter-discovery{{else}}{{squote .Env.Name}}{{end}}
        url=$(base64 -d <<<'{{.CallTemplate "starter-url.tmpl" . | b64enc}}')
        mkdir -p "$STARTER_FOLDER" && cd "$STARTER_FOLDER" || exit

        fetch() { # URL, file
          until status=$(curl -fsS -g --connect-timeout 5 --speed-time 20 -w '%{http_code}' -D headers -o "$2" "$1"); do
            echo "Holdfast: cannot load $1"
            sleep 5
            [ "$status" != 404 ] || exit # the machine has another bootenv now
          done
        }
        # Each attempt has a new token.
        agent() {
          until fetch "$url/settings.sh" settings.sh && . ./settings.sh && ./holdfast-agent --state-dir state "$@" >output; do sleep 10; done
        }

        {{with .CallTemplate "starter-password.tmpl" . -}}
        if grep -q starter.script= /proc/cmdline; then # only in the image
          for file in /etc/passwd /etc/shadow; do sed -i 's|^root:[^:]*:|root:{{.}}:|' $file; done 2>/dev/null
          while sleep 1; do setsid -w sulogin /dev/console; done &
        fi
        {{end -}}
        fetch "$(base64 -d <<<'{{.ProvisionerURL | b64enc}}')/holdfast-agent" holdfast-agent
        chmod 755 holdfast-agent
        # APT refuses a mirror whose signatures come from the future, or have expired. The download itself may have been slow.
        fetch "$url/boot.sh" /dev/null
        if sent=$(sed -n 's/^date: *//Ip' headers | tr -d '\r' | grep .) && now=$(date -u -d "$sent" +%s); then
          skew=$((now - $(date +%s)))
          [ "${skew#-}" -le 60 ] || { echo "Holdfast: setting the clock" && date -u -s "@$now" && touch clock-set; }
        fi
        {{- if .Env.OnlyUnknown}}
        agent register "$STARTER_MAC"
        url=${url%/starter}/machines/$(cat output)
        {{- end}}
        {{- if hasSuffix "-install" .Env.Name}}
        agent --rewind
        while rm revoke 2>/dev/null; do
          agent revoke
          agent
        done
        ! mountpoint -q /target || umount -R /target
        {{- else}}
        agent
        echo "Holdfast: a task has stopped the agent"
        sleep infinity
        {{- end}}
