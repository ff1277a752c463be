import type { Mount } from '@skep/contracts';
import { API_SOCKET_LABEL, PROJECT_PATH_LABEL, VOLUME_PIN_LABEL } from '@skep/objects';

type TextMap = Readonly<Record<string, string>>;

/** File system types that the local volume driver can mount without exposing the node's own files or devices. */
const SAFE_VOLUME_TYPES = ['nfs', 'nfs4', 'cifs', 'smb3', 'tmpfs'];
/** Other log drivers read files and write to sockets of the node, as root. */
const SAFE_LOG_DRIVERS = ['json-file', 'local', 'journald', 'none'];
/** Options that name no file or address in any driver. */
const SAFE_LOG_OPTION =
  /^((cache-)?(max-size|max-file|compress|disabled)|(labels|env)(-regex)?|tag|mode|max-buffer-size)$/;
/** Labels by which managers and workers recognise tasks, helper containers and copies of volumes. */
const RESERVED_LABEL = /^com\.(docker\.swarm|skep)\./;
const TIME_ZONE_FILES = ['/etc/localtime', '/etc/timezone'];

export const VOLUME_NAME = /^[a-zA-Z0-9][\w.-]*$/;

/** Whether a volume with this driver and these options could expose a path or device of its node. */
export function volumeOptionsReachNode(driver: string, options: TextMap): boolean {
  const names = Object.keys(options);
  if (names.length === 0) return false;
  // What another driver does with its options is unknown, and a template could expand to anything.
  if ((driver !== '' && driver !== 'local') || Object.values(options).some((value) => value.includes('{{')))
    return true;
  if (names.every((name) => name === 'size')) return false;
  const flags = (options['o'] ?? '').split(',').map((flag) => flag.trim().toLowerCase());
  return !SAFE_VOLUME_TYPES.includes(options['type'] ?? '') || flags.some((flag) => /^(r?bind|remount)$/.test(flag));
}

/**
 * Names the unsafe log driver or option, if any, without quoting a value. With no driver named, the options go to the
 * node's default driver, which can be any.
 */
export function findUnsafeLogging(driver: string, options: TextMap): string | undefined {
  if (driver !== '') return SAFE_LOG_DRIVERS.includes(driver) ? undefined : `the log driver ${driver}`;
  const option = Object.keys(options).find((name) => !SAFE_LOG_OPTION.test(name));
  return option === undefined ? undefined : `the log option ${option}`;
}

export function findReservedLabel(labels: TextMap): string | undefined {
  const isForUsers = (name: string): boolean => [API_SOCKET_LABEL, VOLUME_PIN_LABEL, PROJECT_PATH_LABEL].includes(name);
  const names = Object.keys(labels).filter((name) => RESERVED_LABEL.test(name) && !isForUsers(name));
  return names.length === 0 ? undefined : `the reserved label ${names.join(' and ')}`;
}

/** Applies a check to a driver in Docker's JSON, whose fields may have any type. */
export function asDriver(
  [nameKey, optionsKey]: readonly [string, string],
  find: (name: string, options: TextMap) => string | false | undefined,
): (json: Readonly<Record<string, unknown>>) => string | false | undefined {
  return (json) => {
    const [name, options] = [json[nameKey] ?? '', json[optionsKey] ?? {}];
    const isTextMap = typeof options === 'object' && Object.values(options).every((text) => typeof text === 'string');
    return typeof name === 'string' && isTextMap ? find(name, options as TextMap) : 'a malformed driver';
  };
}

/**
 * Whether a bind mount only reads its node's time zone. It must not create the path, pass mounts on, or pin it, since a
 * restore writes to a pinned path.
 */
export function readsTimeZone({ source, readOnly, createSource, propagation = 'rprivate', project }: Mount): boolean {
  const isPlain = createSource !== true && propagation === 'rprivate' && project?.pin === undefined;
  return TIME_ZONE_FILES.includes(source) && readOnly && isPlain;
}

/** Describes an entry of Docker's `Binds` if it is a bind mount. `NAME:/target[:options]` or a bare target is not. */
export function findBindMount(bind: unknown): string | false {
  const [source = '', target] = typeof bind === 'string' ? bind.split(':') : ['', ''];
  return target !== undefined && !VOLUME_NAME.test(source) && `the bind mount of ${source}`;
}
