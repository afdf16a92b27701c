#!/usr/bin/env bash
# make-root.sh DIR: installs the Debian of the virtual machine in DIR, from this machine's mirror.
# Run it in mount and PID namespaces of its own, so that no mount or process can stay behind.
set -euo pipefail
root=$1
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)

# Without a mirror of Debian here, debootstrap takes its default.
debootstrap --variant=minbase bookworm "$root" ${mirror:+"$mirror"}
mount -t proc proc "$root/proc"
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
chmod +x "$root/usr/sbin/policy-rc.d"

install() {
  DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get install -y -qq --no-install-recommends \
    -o Dpkg::Options::=--force-unsafe-io "$@"
}

# What a user's server has.
install linux-image-cloud-amd64 systemd-sysv dbus-user-session libpam-systemd udev kmod procps \
  apparmor nftables ufw docker.io ca-certificates curl
# What the test needs: a way in, the DNS server of the LAN, and NFS.
install qemu-guest-agent dnsmasq-base nfs-kernel-server
# It replaces resolv.conf, which apt still needs.
cp -L "$root/etc/resolv.conf" "$root/tmp/resolv.conf"
install systemd-resolved iproute2
mv "$root/tmp/resolv.conf" "$root/etc/resolv.conf"
# The machine has no mirror, so what the .deb depends on and recommends waits in apt's cache.
chroot "$root" apt-get clean
install --download-only containernetworking-plugins conntrack iputils-arping restic \
  slirp4netns uidmap
ln -sf ../run/systemd/resolve/stub-resolv.conf "$root/etc/resolv.conf"
rm "$root/usr/sbin/policy-rc.d"
