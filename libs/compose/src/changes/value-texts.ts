// Values in the short syntax of a Compose file, followed by the options that it has no room for.
import type { FileReference, Mount, PortConfig, ProjectMount } from '@skep/contracts';
import { folderOfVolume, formatCompactBytes, VOLUME_PIN_LABEL } from '@skep/objects';

type Short = (name: string) => string;
type Options = Readonly<Record<string, string | number | boolean | undefined>>;

const SHORT_ID_LENGTH = 12;
const DOCKER_LABEL_PREFIX = 'com.docker.';

/** Quoted only if it could not be seen otherwise. */
export function writeText(text: string): string {
  return text === '' || text !== text.trim() ? `"${text}"` : text;
}

export function writeCommand(words: readonly string[]): string {
  const quote = (word: string): string => (word.includes("'") ? `"${word}"` : `'${word}'`);
  return words.map((word) => (/^[^\s'"]+$/.test(word) ? word : quote(word))).join(' ');
}

/** For a key whose string is run by the container's shell. */
export function writeShellCommand(words: readonly string[]): string {
  const runner = words.slice(0, -1).join(' ');
  return runner === 'CMD-SHELL' || runner === '/bin/sh -c' ? (words.at(-1) ?? '') : writeCommand(words);
}

export function writePort(port: PortConfig): string {
  const { hostAddress = '', protocol = 'tcp', publishedPort, targetPort } = port;
  const address = hostAddress.includes(':') ? `[${hostAddress}]` : hostAddress;
  const parts = [address, publishedPort || '', targetPort].join(':').replace(/^:+/, '');
  return withOptions(protocol === 'tcp' ? parts : `${parts}/${protocol}`, {
    name: port.name,
    mode: port.publishMode === 'host' && 'host',
    interface: port.hostInterface,
    proxy_protocol: port.proxyProtocol,
  });
}

export function writeMount(mount: Mount, short: Short): string {
  const { type, source, volume, project } = mount;
  if (project && type === 'volume') return writeProjectMount(mount, project);
  const { [VOLUME_PIN_LABEL]: pin, ...labels } = volume?.labels ?? {};
  const prefixed = (key: string, pairs: Options = {}): Options =>
    Object.fromEntries(
      Object.entries(pairs).flatMap(([name, text]) =>
        name.startsWith(DOCKER_LABEL_PREFIX) ? [] : [[`${key}.${name}`, text]],
      ),
    );
  const parts = [type === 'volume' ? short(source) : source, mount.target, mount.readOnly ? 'ro' : ''];
  return withOptions(parts.filter((part) => part !== '').join(':'), {
    type: type !== 'volume' && type !== 'bind' && type,
    size: mount.tmpfsSizeBytes > 0 && formatCompactBytes(mount.tmpfsSizeBytes),
    mode: mount.tmpfsMode?.toString(8),
    options: mount.tmpfsOptions,
    propagation: mount.propagation,
    recursive: mount.nonRecursive === true && 'disabled',
    create_host_path: mount.createSource,
    external: mount.existingVolume,
    nocopy: volume?.noCopy,
    subpath: volume?.subpath,
    driver: volume?.driver,
    'x-pin': project?.pin ? true : pin,
    ...prefixed('driver_opts', volume?.driverOptions),
    ...prefixed('labels', labels),
  });
}

export function writeFile({ name, source, target, uid, gid, mode }: FileReference, short: Short): string {
  const shown = short(name || source);
  const isDefault = target === shown.replace(/\.v\d+$/, '');
  const octal = mode !== undefined && mode !== 0o444 && `0${mode.toString(8)}`;
  return withOptions(shown, { target: !isDefault && target, uid, gid, mode: octal });
}

function withOptions(text: string, options: Options): string {
  const set = Object.entries(options).flatMap(([name, value]) => (value ? [`${name}: ${value}`] : []));
  return set.length === 0 ? text : `${text} (${set.join(', ')})`;
}

function writeProjectMount(mount: Mount, { filesId, overwriteId }: ProjectMount): string {
  const { source, target, readOnly, volume } = mount;
  const path = [folderOfVolume(mount), volume?.subpath].filter(Boolean).join('/');
  return withOptions(`${path}:${target}${readOnly ? ':ro' : ''}`, {
    volume: source,
    files: filesId.slice(0, SHORT_ID_LENGTH),
    overwrite: overwriteId,
    'x-pin': volume?.labels[VOLUME_PIN_LABEL],
  });
}
