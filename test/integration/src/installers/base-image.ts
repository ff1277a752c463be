import { mkdtempSync, rmSync } from 'node:fs';
import { mustRunCommand, nodeBinary } from '@skep/testing';

/** What the images of manager and worker expect of their base, besides libraries. */
const PROGRAMS = [
  'sh',
  ...['cat', 'chmod', 'dirname', 'grep', 'mkdir', 'mkfifo', 'readlink', 'rm', 'sed', 'setpriv', 'tr', 'unshare'],
  'bridge',
  'conntrack',
  'flock',
  'haproxy',
  'ip',
  'iptables',
  'iptables-restore',
  'mount',
  'nft',
  'nsenter',
  'wg',
  'wireguard-go',
];

/**
 * Collects programs with the libraries they load into a root file system laid out as Debian's, and makes an image of
 * it. The first words are the directory, the image's name and a program whose libraries alone are wanted.
 */
const COLLECT = `
set -eu
root=$1 image=$2 alone=$3
shift 3
for directory in bin sbin lib lib64; do
  mkdir -p "$root/usr/$directory"
  ln -s "usr/$directory" "$root/$directory"
done
mkdir -p "$root/etc" "$root/dev" "$root/proc" "$root/sys" "$root/run" "$root/var/lib" "$root/tmp"
libraries() { ldd "$(readlink -f "$1")" | grep -o '/[^ ]*'; }
{
  libraries "$alone"
  for program in "$@"; do
    command -v "$program"
    libraries "$(command -v "$program")"
  done
} | sort -u | while read -r file; do
  target=$root$(readlink -f "$(dirname "$file")")
  mkdir -p "$target"
  cp -L "$file" "$target/"
done
# Loaded by name when a rule wants them.
cp -R /usr/lib/x86_64-linux-gnu/xtables "$root/usr/lib/x86_64-linux-gnu/"
tar -C "$root" -c . | docker import - "$image"
`;

/**
 * Gives an engine a base image for the product's own, made of this machine's Debian packages, whichever engine
 * the lab runs: there is no registry.
 */
export async function importBaseImage(dockerHost: string, reference: string): Promise<void> {
  const directory = mkdtempSync('/var/tmp/skep-base-');
  try {
    await mustRunCommand(['sh', '-c', COLLECT, 'collect', directory, reference, nodeBinary(), ...PROGRAMS], {
      env: { DOCKER_HOST: dockerHost, PATH: '/usr/sbin:/usr/bin' },
      timeoutMs: 60_000,
    });
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}
