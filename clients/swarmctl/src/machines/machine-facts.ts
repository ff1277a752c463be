import type { Build } from './packages.ts';

/** On each machine: the package that is about to be installed, and notes of commands that have not finished. */
export const CACHE = '/var/cache/skep';
export const JOINING_NOTE = `${CACHE}/joining`;
export const REBOOT_NOTE = `${CACHE}/rebooting`;
/** The transient unit in which apt runs. */
export const INSTALL_UNIT = 'skep-install';

/** Prints a line NAME=VALUE for each fact, and changes nothing. A reboot that began over a day ago is forgotten. */
export const FACTS_SCRIPT = `
set +e
fact() { name=$1; shift; printf '%s=%s\\n' "$name" "$("$@" 2> /dev/null | tr '\\n' ' ')"; }
exists() { [ ! -e "$1" ] || echo yes; }
socket=/run/skep/manager.sock
manager() { [ ! -S $socket ] || timeout 20 /usr/lib/skep/bin/swarmctl -H unix://$socket info --format json; }
digest() { dpkg-query --control-show skep md5sums | sha256sum | cut -c 1-64; }
replaced() {
  for pid in $(systemctl show --property MainPID --value skep-worker skep-manager); do readlink /proc/$pid/exe; done |
    grep ' (deleted)$'
}
holder() {
  systemctl is-active --quiet ${INSTALL_UNIT} && echo 'an earlier installation of Skep' && return
  lslocks --noheadings --raw --output COMMAND,PID,PATH |
    sed -En 's,^(\\S+) (\\S+) /var/lib/(dpkg/lock|apt/lists/lock).*,\\1 (process \\2),p' | head -n 1
}
state=$(sed -n 's/^SKEP_STATE_DIR=//p' /etc/skep/worker.env 2> /dev/null | tail -n 1 | tr -d "\\"'")
fact hostname uname -n
fact bootId cat /proc/sys/kernel/random/boot_id
fact systemd exists /run/systemd/system
fact apt exists /usr/bin/apt-get
fact architecture dpkg --print-architecture
fact package dpkg-query --show --showformat '\${db:Status-Status} \${Version} \${Skep-Feature-Level}' skep
fact digest digest
fact manifest cat /usr/lib/skep/package.json
fact replaced replaced
fact holder holder
fact rebootRequired exists /run/reboot-required
fact identity cat "\${state:-/var/lib/skep}/node.json"
fact manager manager
fact joining exists ${JOINING_NOTE}
fact rebooting find ${REBOOT_NOTE} -mmin -1440 -exec cat {} +
`;

export interface MachineFacts {
  readonly hostname: string;
  readonly bootId: string;
  readonly hasSystemd: boolean;
  /** Debian's name for it. Empty without apt. */
  readonly architecture: string;
  /** Undefined without Skep. Its digest is empty unless a package is fully installed. */
  readonly installed: Build | undefined;
  /** A daemon still runs the files of an earlier installation. */
  readonly runsReplacedFiles: boolean;
  /** The program that holds a lock of apt or dpkg. Empty if none does. */
  readonly lockHolder: string;
  readonly isRebootRequired: boolean;
  /** Undefined if it belongs to no cluster. */
  readonly identity: { readonly nodeId: string; readonly clusterId: string; readonly role: string } | undefined;
  /** Its manager process answers. */
  readonly hasManager: boolean;
  readonly isLocked: boolean;
  /** A "node add" has not finished with it. */
  readonly isJoining: boolean;
  /** The boot IDs that all machines had when an unfinished "cluster reboot" began. */
  readonly rebootingFrom: readonly string[];
}

export function parseFacts(output: string): MachineFacts {
  const fact = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(output)?.[1]?.trim() ?? '';
  const inJson = (name: string, key: string): string => new RegExp(`"${key}": *"([^"]*)"`).exec(fact(name))?.[1] ?? '';
  const [state, packaged, level] = fact('package').split(' ');
  // A removed package keeps its version in dpkg's database, and install.sh leaves none there.
  const isPackaged = packaged !== undefined && state !== 'config-files' && state !== 'not-installed';
  const version = isPackaged ? packaged : inJson('manifest', 'version').replaceAll('-', '~');
  const featureLevel = (isPackaged && Number(level)) || 0;
  const nodeId = inJson('identity', 'nodeId');
  return {
    hostname: fact('hostname'),
    bootId: fact('bootId'),
    hasSystemd: fact('systemd') !== '',
    architecture: fact('apt') && fact('architecture'),
    installed: version ? { version, featureLevel, digest: state === 'installed' ? fact('digest') : '' } : undefined,
    runsReplacedFiles: fact('replaced') !== '',
    lockHolder: fact('holder'),
    isRebootRequired: fact('rebootRequired') !== '',
    identity: nodeId
      ? { nodeId, clusterId: inJson('identity', 'clusterId'), role: inJson('identity', 'role') }
      : undefined,
    hasManager: inJson('manager', 'process') === 'manager',
    isLocked: /"locked": *true/.test(fact('manager')),
    isJoining: fact('joining') !== '',
    rebootingFrom: fact('rebooting').split(' ').filter(Boolean),
  };
}
