#!/usr/bin/env bash
# Starts the Lima machine "debian" on a hosted runner, with this checkout in /srv/skep and what .ci/run needs.
# Usage: start-debian.sh MICROMAMBA
set -euo pipefail
cd "$(dirname "$0")/.."
micromamba=$1

as_root() { limactl shell --workdir=/ debian sudo "$@"; }

# The runner keeps 2 GiB.
memory_gib=$(awk '/^MemTotal:/ { print int($2 / 1048576) - 2 }' /proc/meminfo)
limactl start --tty=false --name=debian --plain --cpus="$(nproc)" --memory="$memory_gib" template:debian-12

# The tests that start engines under systemd-nspawn are known to pass with hybrid cgroups and without AppArmor.
as_root tee /etc/default/grub.d/zz-skep.cfg <<'END'
GRUB_CMDLINE_LINUX="$GRUB_CMDLINE_LINUX systemd.unified_cgroup_hierarchy=0 apparmor=0"
END
as_root update-grub
limactl stop debian
limactl start --tty=false debian

as_root bash -eu <<'END'
# Automatic updates would hold apt's locks.
systemctl mask --now apt-daily.timer apt-daily-upgrade.timer

# Tests boot overlays of this root, which must not wait for a cloud.
touch /etc/cloud/cloud-init.disabled

# The lab's network namespaces cannot reach the stub of systemd-resolved.
resolvers=/run/systemd/resolve/resolv.conf
[ ! -e $resolvers ] || cp --remove-destination $resolvers /etc/resolv.conf

# Labs keep their logs and the run-time files of their engines in /run.
mount -o remount,exec,size=50% /run

# A machine under systemd-nspawn cannot load modules.
modprobe -a overlay br_netfilter vxlan wireguard tun

# The lab gives apt's mirror to mmdebstrap, whose new root lacks the image's list of mirrors.
list=/etc/apt/mirrors/debian.list
[ ! -e $list ] || sed -i "s|mirror+file://$list|$(head -n 1 $list)|" /etc/apt/sources.list.d/debian.sources
END
as_root apt-get update -q
as_root env DEBIAN_FRONTEND=noninteractive apt-get -o DPkg::Lock::Timeout=300 install -q --yes git libatomic1 xz-utils

# Debian 12's own Node.js is too old.
node_prefix=$(dirname "$(dirname "$(command -v node)")")
tar -c -C "$node_prefix" bin lib | as_root tar -x --no-same-owner --no-overwrite-dir -C /usr/local
as_root tee /usr/local/bin/micromamba < "$micromamba" > /dev/null
as_root chmod +x /usr/local/bin/micromamba
as_root mkdir /srv/skep
tar -c . | as_root tar -x --no-same-owner -C /srv/skep
