#!/bin/sh
# Prepares a container that shares the host's network and PID namespaces, and starts the worker in it.
set -eu

# Docker mounts /proc/sys read-only, but the worker must set the host's network sysctls.
mount -o remount,bind,rw /proc/sys

# The worker uses the same nft and iptables as the host's Docker Engine. The image's versions may be incompatible:
# nft crashes on sets created by a newer nft, and iptables sees only the rules of its own backend, legacy or nft.
# If no engine is running, use the mounts and PATH of the host's PID 1.
machine=/proc/1
network=$(readlink /proc/self/ns/net)
for process in /proc/[0-9]*; do
  { read -r name < "$process/comm"; } 2> /dev/null || continue
  if [ "$name" = dockerd ] && [ "$(readlink "$process/ns/net")" = "$network" ]; then machine=$process; fi
done
machine_path=$(tr '\0' '\n' < "$machine/environ" | sed -n 's/^PATH=//p')
# The worker inherits the descriptor, so the host's mounts stay reachable when the engine restarts.
exec 9< "$machine/ns/mnt"

tools=/usr/lib/skep/machine-tools
rm -rf "$tools"
mkdir "$tools"
# The host's systemctl tells a shutdown of the machine from a restart of the worker. Moves and backups use the
# host's rsync and restic, so those are the ones that doctor must check.
for program in nft iptables iptables-restore ip6tables ip6tables-restore systemctl rsync restic; do
  cat > "$tools/$program" << END
#!/bin/sh
PATH='${machine_path:+$machine_path:}/usr/sbin:/usr/bin:/sbin:/bin' exec $(command -v nsenter) --mount=/proc/$$/fd/9 $program "\$@"
END
  chmod 755 "$tools/$program"
done

if ! "$tools/nft" list tables > /dev/null 2>&1 || "$tools/nft" --version | grep -q ' v0\.'; then
  echo "The host has no nft 1.0 or newer that can read its rules. Using nft from the image." >&2
  rm "$tools/nft"
fi
if ! "$tools/iptables" --version > /dev/null 2>&1; then
  echo "The host has no iptables. Using iptables from the image." >&2
  rm "$tools"/ip*tables*
fi

PATH=$tools:$PATH exec skep-worker "$@"
