# Discovers machines and installs Debian on them. Both run in the image that build-image.sh makes.
# Params reach scripts as base64, and iPXE only if their schema rules out its special characters.
meta:
  Name: starter
  Version: 0.5.0
  Description: Discovery and unattended installation of Debian 12 and 13 on amd64
sections:
  params:
    starter/ssh-keys:
      Name: starter/ssh-keys
      Description: Public keys that may log in as root, one per line
      Schema: {type: string, pattern: '(^|\s)(ssh|ecdsa|sk)-\S+ AAAA'}
    starter/disk:
      Name: starter/disk
      Description: The disk to erase, such as /dev/disk/by-id/NAME; empty for the only fixed disk
      Schema: {type: string, pattern: '^(/dev/.+)?$', default: ""}
    starter/mirror:
      Name: starter/mirror
      Description: URL of the Debian mirror
      Schema: {type: string, pattern: '^https?://\S+$', default: "http://deb.debian.org/debian"}
    starter/security-mirror:
      Name: starter/security-mirror
      Description: URL of Debian's security archive; empty for no security or stable updates
      Schema: {type: string, pattern: '^(https?://\S+)?$', default: "http://security.debian.org/debian-security"}
    starter/components:
      Name: starter/components
      Description: The archive's components, separated by spaces
      Schema: {type: string, pattern: '^[a-z-]+( [a-z-]+)*$', default: main non-free-firmware}
    starter/packages:
      Name: starter/packages
      Description: Further packages to install, separated by spaces or commas
      Schema: {type: string, pattern: '^\s*([a-z0-9][a-z0-9.+-]*[\s,]*)*$', default: ""}
    holdfast/agent-timeout:
      Name: holdfast/agent-timeout
      Description: How long a task may wait for its agent until doctor reports that, such as 2h; 30m if it is not set
      Schema: {type: string, pattern: '^([0-9]+(ms|s|m|h|d|w))+$'}
    starter/kernel-args:
      Name: starter/kernel-args
      Description: Kernel arguments for discovery, the installer and the installed system
      Schema: {type: string, pattern: '^[A-Za-z0-9 ,.:=/@+_-]*$', default: ""}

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
      OS: {Name: debian-12, Family: debian, Version: "12", Codename: bookworm}
      Kernel: starter/linux
      Initrds: [starter/initrd.img]
      Templates: *machine-files
    starter-debian-13-install:
      Name: starter-debian-13-install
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
            {{template "starter-guard.sh.tmpl" .}}
            wanted=$(echo '{{.Param "starter/disk" | b64enc}}' | base64 -d)

            # A name that is the same at every boot, if the disk has one.
            stable_name() {
              for link in /dev/disk/by-id/* /dev/disk/by-path/*; do
                case $link in */lvm-* | */dm-* | */md-*) continue ;; esac
                if [ "$(readlink -f "$link")" = "/dev/$1" ]; then echo "$link" && return; fi
              done
              echo "/dev/$1"
            }
            refuse() {
              echo "$1 Nothing was erased. To continue, run:"
              echo "  holdfast machines set $RS_UUID param starter/disk to PATH"
              echo "  holdfast machines update $RS_UUID '{\"Runnable\": true}'"
              exit 1
            }

            udevadm settle || true
            all= fixed= chosen=
            echo "Disks:"
            for folder in /sys/block/*; do
              name=${folder##*/}
              case $name in loop* | ram* | zram* | sr* | fd* | nbd* | dm-* | md* | mmcblk*boot*) continue ;; esac
              [ -e "/dev/$name" ] && [ "$(cat "$folder/size")" != 0 ] && [ "$(cat "$folder/ro")" = 0 ] || continue
              all="$all $name"
              case $(cat "$folder/removable")$(readlink -f "$folder") in
                1* | */usb[0-9]*) kind=removable ;;
                *) kind=fixed fixed="$fixed $name" ;;
              esac
              echo "  $(stable_name "$name"): $name, $(($(cat "$folder/size") / 2048)) MiB, $kind $(cat "$folder/device/model" 2>/dev/null)"
              [ -z "$wanted" ] || [ "$(readlink -f "$wanted")" != "/dev/$name" ] || chosen=$name
            done

            if [ -z "$wanted" ]; then
              set -- $fixed
              [ $# -eq 1 ] || refuse "This machine has $# fixed disks, so the param starter/disk must name one."
              chosen=$1
            elif [ -z "$chosen" ]; then
              refuse "The param starter/disk names $wanted, which is none of these disks."
            elif [ "$all" != " $chosen" ] && [ ! -L "$wanted" ] && [ "$(stable_name "$chosen")" != "/dev/$chosen" ]; then
              refuse "The name $wanted can mean another disk at the next boot. It is now $(stable_name "$chosen")."
            fi
            echo "Installing on $(stable_name "$chosen")"
            stable_name "$chosen" >"$STARTER_FOLDER/disk"
            # The boot script ends the old system's tokens, and starts the agent with a new one.
            touch "$STARTER_FOLDER/revoke"
            exit 16
    starter-install:
      Name: starter-install
      Description: Erases the chosen disk, installs Debian, and leaves it mounted at /target
      Templates:
        - Name: script
          Contents: |
            #!/bin/bash
            set -euo pipefail
            {{template "starter-guard.sh.tmpl" .}}
            text() { base64 -d <<<"$1"; }
            release={{.Env.OS.Codename}}
            mirror=$(text '{{.Param "starter/mirror" | b64enc}}')
            security=$(text '{{.Param "starter/security-mirror" | b64enc}}')
            components=$(text '{{.Param "starter/components" | b64enc}}')
            disk=$(cat "$STARTER_FOLDER/disk")
            export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8
            explain() { [ $? -eq 0 ] || echo "Correct the cause, and run: holdfast machines update $RS_UUID '{\"Runnable\": true}'"; }
            trap explain EXIT

            echo "deb $mirror $release $components" >sources.list
            [ -z "$security" ] || printf 'deb %s\n' "$mirror $release-updates $components" "$security $release-security $components" >>sources.list
            if [ -d /sys/firmware/efi ]; then grub=grub-efi-amd64; else grub=grub-pc; fi
            packages="linux-image-amd64 $grub systemd-sysv systemd-resolved systemd-timesyncd udev dbus e2fsprogs dosfstools zstd"
            packages+=" openssh-server libpam-systemd ca-certificates curl iproute2 procps less nano"
            packages+=" $(text '{{.Param "starter/packages" | b64enc}}' | tr -s '[:space:],' ' ')"
            # APT runs outside the new system, and verifies the mirror with this image's keys.
            bootstrap() { mmdebstrap --variant=minbase --include="$packages" "$@" - <sources.list; }

            echo "Checking the mirror and the packages. Nothing is erased yet."
            cat sources.list
            bootstrap --simulate --verbose "$release" /dev/null >check.log 2>&1 || { tail -n 40 check.log && exit 1; }

            echo "Erasing $disk"
            device=$(readlink -f "$disk")
            ! mountpoint -q /target || umount -R /target
            partitions() { lsblk -nrpo NAME,TYPE "$device" | sed -n 's/ part$//p' | sort -V; }
            partitions | xargs -r wipefs -q -a
            sfdisk -q --lock --wipe always --wipe-partitions always "$device" <<END
            label: gpt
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
            bootstrap --verbose --setup-hook='mkdir -p "$1/etc" && cp fstab "$1/etc"' "$release" /target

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
    starter-configure:
      Name: starter-configure
      Description: Gives the system in /target its name, network, SSH keys and agent
      RequiredParams: [starter/ssh-keys]
      Templates:
        - Name: script
          Contents: |
            #!/bin/bash
            set -euo pipefail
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
            "$STARTER_FOLDER/holdfast-agent" install --root /target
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
        export RS_CA=$STARTER_FOLDER/ca.crt RS_BOOTENV={{if .Env.OnlyUnknown}}starter-discovery{{else}}{{squote .Env.Name}}{{end}}
        url=$(base64 -d <<<'{{.CallTemplate "starter-url.tmpl" . | b64enc}}')
        mkdir -p "$STARTER_FOLDER" && cd "$STARTER_FOLDER" || exit

        fetch() { # URL, file
          until status=$(curl -fsS -g --connect-timeout 5 --speed-time 20 -w '%{http_code}' -o "$2" "$1"); do
            echo "Holdfast: cannot load $1"
            sleep 5
            [ "$status" != 404 ] || exit # the machine has another bootenv now
          done
        }
        # Each attempt has a new token.
        agent() {
          until fetch "$url/settings.sh" settings.sh && . ./settings.sh && ./holdfast-agent --state-dir state "$@" >output; do sleep 10; done
        }

        fetch "$(base64 -d <<<'{{.ProvisionerURL | b64enc}}')/holdfast-agent" holdfast-agent
        chmod 755 holdfast-agent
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
