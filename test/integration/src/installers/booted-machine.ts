import { mkdirSync, writeFileSync } from 'node:fs';
import { runCommand } from '@skep/testing';

/** Debian packages that a machine to boot takes from this one. */
export const MACHINE_PACKAGES: readonly string[] = [
  'systemd',
  'systemd-container',
  'docker.io',
  'iptables',
  'nftables',
];

/** Boot, a few dozen commands that wait for something, and shutdown; on an idle machine it takes half a minute. */
const MACHINE_TIMEOUT_MS = 270_000;

/** Runs as the machine's only job. What a section prints, errors included, is kept under the section's name. */
const PRELUDE = `
section() { printf '\\n== %s\\n' "$1"; }
wait_for() { n=0; until "$@" > /dev/null 2>&1; do n=$((n + 1)); [ $n -lt 300 ] || return 1; sleep 0.1; done; }
ip link set lo up
ip link add eth0 type veth peer name wall
ip address add 10.77.0.1/24 dev eth0
ip link set eth0 up
ip link set wall up
for controller in /sys/fs/cgroup/*; do mount -o remount,bind,rw "$controller" 2> /dev/null; done
`;

const JOB = `[Unit]
DefaultDependencies=no
Wants=basic.target
After=basic.target
SuccessAction=exit-force
FailureAction=exit-force

[Service]
Type=oneshot
ExecStart=/bin/sh /etc/machine-job.sh
StandardOutput=file:/machine-job.log
StandardError=inherit
`;

/**
 * This machine's file system, under a layer in memory that takes all changes, with systemd as process 1 and a network
 * of its own. Everything happens in a mount namespace that ends with the command, so nothing can be left mounted.
 */
const BOOT = `
set -eu
machine=$1
mount -t tmpfs machine "$machine/memory"
mkdir "$machine/memory/upper" "$machine/memory/work" "$machine/memory/root"
root=$machine/memory/root
mount -t overlay machine -o "lowerdir=/,upperdir=$machine/memory/upper,workdir=$machine/memory/work" "$root"
rm -rf "$root/var/lib/skep" "$root/etc/skep" "$root/usr/lib/skep" "$root/var/log/journal"
mkdir -p "$root/etc/docker" "$root/etc/systemd/system" /run/systemd/nspawn
cp "$machine/machine-job.service" "$root/etc/systemd/system/"
cp "$machine/machine-job.sh" "$root/etc/"
printf '{ "data-root": "/var/lib/machine-docker", "cgroup-parent": "/skep-machine" }' > "$root/etc/docker/daemon.json"
mount -t tmpfs nspawn /run/systemd/nspawn
export SYSTEMD_NSPAWN_API_VFS_WRITABLE=1
timeout -k 5 "$2" systemd-nspawn --directory="$root" --boot --register=no --keep-unit --private-network \\
  --link-journal=no --machine=skep-machine --capability=all '--system-call-filter=add_key keyctl bpf' \\
  -- --unit=machine-job.service > "$machine/console.log" 2>&1 < /dev/null || true
find /sys/fs/cgroup -depth -type d -path '*/skep-machine*' -exec rmdir {} + 2> /dev/null || true
if [ ! -e "$root/machine-job.log" ]; then
  tail -c 4000 "$machine/console.log" >&2
  exit 1
fi
cat "$root/machine-job.log"
`;

/**
 * Boots a machine under systemd, runs a shell script on it and shuts it down. Returns what each section of the script
 * printed. The script has \`section NAME\`, \`wait_for COMMAND…\` (up to 30 s), and the address 10.77.0.1. Its Docker
 * Engine is not started; containers that it leaves running end with the machine.
 */
export async function runOnBootedMachine(directory: string, script: string): Promise<ReadonlyMap<string, string>> {
  mkdirSync(`${directory}/memory`, { recursive: true });
  writeFileSync(`${directory}/machine-job.service`, JOB);
  writeFileSync(`${directory}/machine-job.sh`, `${PRELUDE}${script}`);
  const seconds = String(MACHINE_TIMEOUT_MS / 1000 - 20);
  const { code, stdout, stderr } = await runCommand(
    [
      'unshare',
      '--mount',
      '--propagation',
      'private',
      '--fork',
      '--kill-child',
      'sh',
      '-c',
      BOOT,
      'boot',
      directory,
      seconds,
    ],
    { timeoutMs: MACHINE_TIMEOUT_MS },
  );
  if (code !== 0) throw new Error(`the machine did not boot: ${stderr}`);
  const sections = stdout.split(/^== /m).slice(1);
  return new Map(
    sections.map((section) => {
      const end = section.indexOf('\n');
      return [section.slice(0, end), section.slice(end + 1).trim()];
    }),
  );
}
