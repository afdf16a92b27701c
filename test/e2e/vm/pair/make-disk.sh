#!/usr/bin/env bash
# make-disk.sh ROOT DISK NAME: sets the Debian in ROOT up as the machine m1 or m2, and writes it to
# DISK. The two share a LAN whose router is off, so no packet can leave it.
set -euo pipefail
root=$1 disk=$2 name=$3

# write PATH: from stdin.
write() { mkdir -p "$(dirname "$root$1")" && cat >"$root$1"; }
systemctl() { SYSTEMD_LOG_LEVEL=err chroot "$root" systemctl --quiet "$@"; }

echo "$name" | write /etc/hostname
printf '127.0.0.1 localhost\n127.0.1.1 %s\n' "$name" | write /etc/hosts
chroot "$root" systemd-id128 new | write /etc/machine-id
printf '/dev/vdb /mnt ext4 ro 0 0\n/dev/vdc none swap x-systemd.makefs 0 0\n' | write /etc/fstab

case $name in
  m1)
    write /etc/NetworkManager/system-connections/lan.nmconnection <<'EOF'
[connection]
id=lan
type=ethernet
interface-name=eth0
[ipv4]
method=manual
address1=192.168.50.11/24,192.168.50.1
dns=192.168.50.1
[ipv6]
method=auto
EOF
    chmod 600 "$root/etc/NetworkManager/system-connections/lan.nmconnection"
    systemctl disable ufw ;;
  m2)
    write /etc/systemd/network/lan.network <<'EOF'
[Match]
Name=eth0
[Network]
Address=192.168.50.12/24
Gateway=192.168.50.1
DNS=192.168.50.1
EOF
    sed -i 's/^ENABLED=no/ENABLED=yes/' "$root/etc/ufw/ufw.conf"
    systemctl disable NetworkManager NetworkManager-dispatcher firewalld
    systemctl enable systemd-networkd ;;
esac

systemctl disable docker docker.socket docker-registry nfs-server radvd
systemctl mask apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer e2scrub_reap.service \
  fstrim.timer dpkg-db-backup.timer getty-static.service getty@tty1.service \
  serial-getty@ttyS0.service

rm -f "$disk.new"
mke2fs -q -t ext4 -d "$root" "$disk.new" 12G
mv "$disk.new" "$disk"
