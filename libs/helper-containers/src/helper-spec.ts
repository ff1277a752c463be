import { assert } from '@skep/base';
import { OPERATION_LABEL } from '@skep/objects';

/** What root needs to read every file, and to write files with any owner, mode and type. */
export const READ_CAPABILITIES: readonly string[] = ['DAC_READ_SEARCH'];
export const WRITE_CAPABILITIES: readonly string[] = ['CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'MKNOD', 'SETFCAP'];

/** Without it, extended attributes in the `trusted` and `security` namespaces are lost. */
export const ALL_XATTRS = 'SYS_ADMIN';

/** The entry script's line on stderr when the node lacks a program. The program's name follows. */
export const MISSING_PROGRAM = 'skep-missing-program ';

export interface HelperVolume {
  /** It must exist: a helper never creates one. */
  readonly name: string;
  readonly target: string;
  readonly readOnly: boolean;
}

/** A path of the node. */
export interface HelperBind {
  readonly source: string;
  /** Default: the same path. */
  readonly target?: string;
  /** Default: read-only. */
  readonly writable?: boolean;
  /** It is left out if the node does not have it. Otherwise that is an error. */
  readonly optional?: boolean;
  /** The engine creates it as a writable directory if it is missing. */
  readonly isCreated?: boolean;
}

/** A command that runs as root in a short-lived container, with the node's own programs. */
export interface HelperSpec {
  /** With `role` it makes the container's name. A second helper of that name replaces the first. */
  readonly operationId: string;
  readonly role: string;
  readonly command: readonly string[];
  /** An image in the place of the empty one. Its contents are not trusted, so the command runs as nobody. */
  readonly image?: string;
  /** It is never started, and the node's programs must not hide the image's files. */
  readonly isOnlyRead?: boolean;
  /** Programs that the node must have, each named like its package. */
  readonly programs?: readonly string[];
  /** Sent over stdin, so that the engine never shows it. */
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly HelperVolume[];
  readonly binds?: readonly HelperBind[];
  /** Where it has an empty volume, which the engine deletes with the container. */
  readonly scratchPath?: string;
  readonly hostname?: string;
  readonly capabilities?: readonly string[];
  /** The node's network, resolver and CA certificates. Implies `hostUsers`. Default: no network. */
  readonly hostNetwork?: boolean;
  /** Under userns-remap, the helper sees the node's user IDs instead of those that containers see. */
  readonly hostUsers?: boolean;
  /** It has the CPU and I/O weights of any other container. Default: lower ones. */
  readonly isUrgent?: boolean;
}

/**
 * Other containers have 1024 shares on cgroup v1, and weights of 100 on v2. There runc turns these values into a
 * cpu.weight of 10 to 35, and an io.bfq.weight of 12 or an io.weight of 21. A BlkioWeight of 20 would raise the last.
 */
const LOW_WEIGHTS = { CpuShares: 256, BlkioWeight: 12 };

const SYSTEM_PATHS = ['/usr', '/bin', '/sbin', '/lib', '/lib64', '/etc/ld.so.cache'];
/** The engine itself provides resolv.conf and hosts. Go programs look up the current user. */
const NETWORK_PATHS = ['/etc/ssl', '/etc/pki', '/etc/ca-certificates', '/etc/nsswitch.conf', '/etc/passwd'];
const TMP_BYTES_MAX = 1024 ** 3;

/**
 * Arguments: the required programs, "--", and the command. It reads the environment from stdin up to an empty line, so
 * nothing runs before the leader allows it.
 */
const ENTRY_SCRIPT = `
while IFS= read -r line || exit 125; [ -n "$line" ]; do line=$(printf '%bx' "$line"); export "\${line%x}"; done
while [ "$1" != -- ]; do command -v "$1" >/dev/null || { echo "${MISSING_PROGRAM}$1" >&2; exit 127; }; shift; done
shift
exec "$@"`;

export function helperNameOf({ operationId, role }: HelperSpec): string {
  return `skep-helper-${operationId}-${role}`;
}

export function bindsOf({ hostNetwork, isOnlyRead, binds = [] }: HelperSpec): readonly HelperBind[] {
  if (isOnlyRead === true) return binds;
  const paths = hostNetwork === true ? [...SYSTEM_PATHS, ...NETWORK_PATHS] : SYSTEM_PATHS;
  return [...paths.map((source) => ({ source, optional: true })), ...binds];
}

/** The first bytes of a helper's stdin. */
export function toPreamble({ environment = {} }: HelperSpec): string {
  const lines = Object.entries(environment).map(([name, value]) => {
    assert(/^[A-Za-z_]\w*$/.test(name) && !value.includes('\0'), 'a variable that a process can have');
    return `${name}=${value.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')}\n`;
  });
  return `${lines.join('')}\n`;
}

/** The body of the engine's create request. */
export function toContainerBody(spec: HelperSpec, imageId: string, binds: readonly HelperBind[]): object {
  const { programs = [], volumes = [], hostNetwork = false, hostUsers = false } = spec;
  return {
    Image: imageId,
    Entrypoint: ['/bin/sh', '-c', ENTRY_SCRIPT, 'skep-helper'],
    Cmd: [...programs, '--', ...spec.command],
    Env: ['PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', 'HOME=/tmp', 'LC_ALL=C'],
    User: spec.image === undefined ? '0:0' : '65534:65534',
    WorkingDir: '/',
    Hostname: spec.hostname ?? '',
    Labels: { [OPERATION_LABEL]: spec.operationId },
    Healthcheck: { Test: ['NONE'] },
    OpenStdin: true,
    StdinOnce: true,
    AttachStdin: true,
    AttachStdout: true,
    AttachStderr: true,
    NetworkDisabled: !hostNetwork,
    HostConfig: {
      ...(spec.isUrgent !== true && LOW_WEIGHTS),
      AutoRemove: true,
      ReadonlyRootfs: true,
      LogConfig: { Type: 'none' },
      NetworkMode: hostNetwork ? 'host' : 'none',
      UsernsMode: hostNetwork || hostUsers ? 'host' : '',
      CapDrop: ['ALL'],
      CapAdd: spec.capabilities ?? [],
      // SELinux would deny a confined container the node's files.
      SecurityOpt: ['label=disable', 'no-new-privileges'],
      Tmpfs: { '/tmp': `size=${TMP_BYTES_MAX},mode=1777` },
      Binds: binds.filter(({ isCreated }) => isCreated).map(({ source, target = source }) => `${source}:${target}`),
      // Unlike Binds, Mounts never creates a missing path on the node.
      Mounts: [
        ...binds
          .filter(({ isCreated }) => isCreated !== true)
          .map(({ source, target = source, writable = false }) => ({
            Type: 'bind',
            Source: source,
            Target: target,
            ReadOnly: !writable,
          })),
        ...volumes.map(({ name, target, readOnly }) => ({
          Type: 'volume',
          Source: name,
          Target: target,
          ReadOnly: readOnly,
          VolumeOptions: { NoCopy: true },
        })),
        ...(spec.scratchPath === undefined ? [] : [{ Type: 'volume', Target: spec.scratchPath }]),
      ],
    },
  };
}
