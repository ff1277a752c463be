import type { Mount, VolumeOptions } from '@skep/contracts';
import { VOLUME_PIN_LABEL, volumeScopeOf } from '../volumes/local-volumes.ts';
import type { ProblemList } from './spec-problem.ts';
import {
  findTemplateProblem,
  maybeExpandTemplate,
  SAMPLE_TEMPLATE_CONTEXT,
  TEMPLATE_EXPECTED,
} from '../services/template.ts';
import { checkLabels, checkName } from './text-check.ts';
import { groupOfMount } from './volume-spec-check.ts';
import { isDigest } from '../projects/file-sets.ts';

/** All permission bits, with setuid, setgid and sticky. */
const FILE_MODE_MAX = 0o7777;

/** Those that the engine takes for tmpfs, apart from size and mode, which have fields of their own. */
const TMPFS_FLAG = /^((no)?(exec|suid|dev|atime|diratime|relatime|strictatime)|a?sync)$/;
const TMPFS_SETTING = /^((uid|gid)=\d+|nr_(inodes|blocks)=\d+[kmg]?|mpol=[\w:-]+)$/;

/** Everything that is wrong with a container's mounts. Sources and targets may hold placeholders. */
export function checkMounts(list: ProblemList, path: string, mounts: readonly Mount[]): void {
  const targets = new Set<string>();
  mounts.forEach((mount, index) => {
    const at = `${path}[${index}]`;
    const given = sampleOf(list, `${at}.target`, mount.target);
    const target = given.replace(/\/+/g, '/').replace(/(?<=.)\/$/, '');
    list.check(target.startsWith('/') && target !== '/', `${at}.target`, mount.target, 'an absolute path other than /');
    list.check(!targets.has(target), `${at}.target`, mount.target, 'each target only once');
    targets.add(target);
    checkSource(list, at, mount);
    checkExisting(list, `${at}.existingVolume`, mount);
    checkTmpfs(list, at, mount);
    checkBind(list, at, mount);
    checkVolume(list, at, mount);
    checkProject(list, `${at}.project`, mount);
  });
}

/** The text with sample values in its placeholders; what means nothing is noted. */
function sampleOf(list: ProblemList, path: string, text: string): string {
  const problem = findTemplateProblem(text);
  if (problem !== undefined) list.add(path, problem, TEMPLATE_EXPECTED);
  return maybeExpandTemplate(text, SAMPLE_TEMPLATE_CONTEXT) ?? text;
}

function checkSource(list: ProblemList, path: string, mount: Mount): void {
  const given = sampleOf(list, `${path}.source`, mount.source);
  switch (mount.type) {
    case 'bind':
      list.check(given.startsWith('/'), `${path}.source`, mount.source, 'an absolute path on the node');
      break;
    case 'volume':
      // Empty asks the engine for a volume without a name.
      list.check(/^([a-zA-Z0-9][\w.-]+)?$/.test(given), `${path}.source`, mount.source, "a volume's name");
      break;
    case 'tmpfs':
      list.check(given === '', `${path}.source`, mount.source, 'no source for a tmpfs mount');
      break;
    case 'cluster':
      // The scheduler looks for it as it is, before a node could fill in any placeholder.
      checkName(list, `${path}.source`, groupOfMount(mount.source) ?? mount.source);
      break;
  }
}

/** The scheduler looks for the name as it is, before a node could fill in any placeholder. */
function checkExisting(list: ProblemList, path: string, { type, source, existingVolume }: Mount): void {
  const isNamed = type === 'volume' && source !== '' && !source.includes('{{');
  list.check(
    existingVolume !== true || isNamed,
    path,
    'true',
    'false, unless the mount is a named volume without template placeholders',
  );
}

function checkTmpfs(list: ProblemList, path: string, mount: Mount): void {
  const { tmpfsSizeBytes, tmpfsMode, tmpfsOptions } = mount;
  if (mount.type === 'tmpfs') {
    list.integer(`${path}.tmpfsSizeBytes`, tmpfsSizeBytes, { low: 0, high: Number.MAX_SAFE_INTEGER });
    for (const option of tmpfsOptions?.split(',') ?? []) {
      const wanted = 'a tmpfs option such as exec, uid=1000 or nr_inodes=1k';
      const isOne = TMPFS_FLAG.test(option) || TMPFS_SETTING.test(option);
      list.check(isOne, `${path}.tmpfsOptions`, option, wanted);
    }
    if (tmpfsMode === undefined) return;
    const isMode = Number.isSafeInteger(tmpfsMode) && tmpfsMode >= 0 && tmpfsMode <= FILE_MODE_MAX;
    list.check(isMode, `${path}.tmpfsMode`, tmpfsMode.toString(8), 'permission bits in octal, such as 1770');
    return;
  }
  list.check(
    tmpfsSizeBytes === 0,
    `${path}.tmpfsSizeBytes`,
    tmpfsSizeBytes,
    '0, because only tmpfs mounts have a size',
  );
  list.check(
    tmpfsMode === undefined,
    `${path}.tmpfsMode`,
    tmpfsMode,
    'no value, because only tmpfs mounts have a mode',
  );
  list.check(
    tmpfsOptions === undefined,
    `${path}.tmpfsOptions`,
    tmpfsOptions,
    'no value, because only tmpfs mounts have these options',
  );
}

function checkBind(list: ProblemList, path: string, mount: Mount): void {
  if (mount.type === 'bind') return;
  for (const field of ['propagation', 'nonRecursive', 'createSource'] as const) {
    const given = mount[field];
    list.check(
      given === undefined,
      `${path}.${field}`,
      String(given),
      'no value, because only bind mounts have this option',
    );
  }
}

function checkVolume(list: ProblemList, path: string, mount: Mount): void {
  const { volume } = mount;
  if (volume === undefined) return;
  if (mount.type !== 'volume') {
    list.add(`${path}.volume`, mount.type, 'type volume, because only volumes have these options');
    return;
  }
  checkLabels(list, `${path}.volume.labels`, volume.labels);
  for (const value of Object.values(volume.labels)) sampleOf(list, `${path}.volume.labels`, value);
  for (const [name, value] of Object.entries(volume.driverOptions)) {
    list.check(name !== '', `${path}.volume.driverOptions`, name, 'a name for each driver option');
    sampleOf(list, `${path}.volume.driverOptions`, value);
  }
  checkSubpath(list, path, mount, volume);
  checkPin(list, `${path}.volume.labels`, mount, volume);
}

function checkPin(list: ProblemList, path: string, mount: Mount, { labels }: VolumeOptions): void {
  const given = labels[VOLUME_PIN_LABEL];
  if (given === undefined || given === 'false') return;
  const refuse = (expected: string): void => list.add(path, `${VOLUME_PIN_LABEL}=${given}`, expected);
  if (given !== 'true') refuse(`true or false for ${VOLUME_PIN_LABEL}`);
  else if (mount.source === '') refuse('no pin on an anonymous volume, which ends with its task; give it a name');
  else if (volumeScopeOf(mount) === 'other') {
    refuse('no pin on a volume whose name depends on the node or the task; use a fixed name, or {{.Task.Slot}}');
  }
}

function checkSubpath(list: ProblemList, path: string, mount: Mount, { subpath }: VolumeOptions): void {
  if (subpath === '') return;
  const isInside = !subpath.startsWith('/') && !subpath.split('/').includes('..');
  list.check(isInside, `${path}.volume.subpath`, subpath, 'a relative path within the volume, without ".."');
  list.check(
    mount.source !== '' || mount.project !== undefined,
    `${path}.source`,
    '',
    'a volume name, because an anonymous volume has no subpaths',
  );
}

function checkProject(list: ProblemList, path: string, { type, source, readOnly, volume, project }: Mount): void {
  if (project === undefined) return;
  const { stack, filesId, overwriteId, isFile, pin } = project;
  const isPlain = (type === 'bind' || type === 'volume') && !source.includes('{{');
  list.check(isPlain, path, type, 'a bind mount or a volume, without template placeholders');
  list.check(/^[a-z0-9][\w-]*$/i.test(stack), `${path}.stack`, stack, "a stack's name");
  const isSent = type === 'volume' && source === '';
  list.check(isDigest(filesId) || (filesId === '' && !isSent), `${path}.filesId`, filesId, 'the ID of sent files');
  list.check(!isSent || readOnly, path, source, 'a read-only mount, or a named volume');
  list.check(/^[\w-]{0,64}$/.test(overwriteId), `${path}.overwriteId`, overwriteId, 'at most 64 letters and digits');
  list.check(!isFile || Boolean(volume?.subpath), `${path}.isFile`, 'true', 'a subpath that names the file');
  if (pin === undefined) return;
  const isValid = type === 'bind' && /^[a-zA-Z0-9][\w.-]+$/.test(pin.volume) && pin.path.startsWith('/');
  list.check(isValid, `${path}.pin`, pin.volume, "a volume's name and an absolute path, on a bind mount");
}
