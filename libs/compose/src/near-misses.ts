// Unknown extensions and labels are valid, so one of Skep's own that is misspelt or misplaced would do nothing in
// silence.
import {
  API_SOCKET_LABEL,
  REACH_STARTING_KEY,
  REACH_STARTING_LABEL,
  ROUTES_LABEL,
  SHARE_VOLUMES_LABEL,
  TAKE_PORTS_LABEL,
  UPGRADE_LABELS,
  VOLUME_PIN_LABEL,
} from '@skep/objects';
import { isSlipOf } from './nearest-word.ts';
import { ROUTES_KEY } from './route-document.ts';
import type { Finding, Place, SourceNode } from './source/source-node.ts';
import { itemsOf, nodeAt } from './source/tree.ts';
import { EXTENSION_KEYS } from './stack/extension-keys.ts';

const ON_SERVICE = 'directly under a service';
const ON_VOLUME = 'under a volume in the top-level "volumes"';
const SERVICE_LABELS = 'in a service\'s "deploy.labels"';
const CONTAINER_LABELS = 'in a service\'s "labels"';
const VOLUME_LABELS = 'in a volume\'s "labels"';

/** Shorter words are not checked for typos, because one typo gives an unrelated word: pin, bin, pip. */
const SLIP_LENGTH_MIN = 5;

type Spelling = readonly [name: string, where: string];

interface Setting {
  /** What people may call it, without separators. */
  readonly words: readonly string[];
  /** The key first and the label last, if it has both. */
  readonly spellings: readonly Spelling[];
}

const SETTINGS: readonly Setting[] = [
  {
    words: ['backup', 'backups', 'backuppolicy', 'backupschedule', 'backupverify', 'backupcheck'],
    spellings: [['x-backup', `${ON_VOLUME}, or at the top level for the whole stack`]],
  },
  {
    words: ['pin', 'pins', 'pinn', 'pni', 'pinned', 'pinning'],
    spellings: [
      ['x-pin', ON_VOLUME],
      [VOLUME_PIN_LABEL, VOLUME_LABELS],
    ],
  },
  {
    words: ['routes', 'route', 'routing'],
    spellings: [
      [ROUTES_KEY, ON_SERVICE],
      [ROUTES_LABEL, SERVICE_LABELS],
    ],
  },
  {
    words: ['reachstarting', 'reachstart', 'reachstartingtasks'],
    spellings: [
      [REACH_STARTING_KEY, ON_SERVICE],
      [REACH_STARTING_LABEL, SERVICE_LABELS],
    ],
  },
  {
    words: ['apisocket'],
    spellings: [
      ['x-api-socket', ON_SERVICE],
      [API_SOCKET_LABEL, CONTAINER_LABELS],
    ],
  },
  { words: ['sharevolumes', 'sharevolume'], spellings: [[SHARE_VOLUMES_LABEL, SERVICE_LABELS]] },
  { words: ['runonce', 'runsonce'], spellings: [['x-run-once', ON_SERVICE]] },
  {
    words: ['upgrade', 'upgrades', 'autoupgrade', 'autoupdate'],
    spellings: [
      ['x-upgrade', `at the top level, or as false ${ON_SERVICE}`],
      [UPGRADE_LABELS.isIncluded, SERVICE_LABELS],
    ],
  },
  { words: ['release', 'onfailure'], spellings: [['x-release', 'at the top level']] },
  { words: ['takeports'], spellings: [[TAKE_PORTS_LABEL, SERVICE_LABELS]] },
  { words: ['schedule', 'cron', 'cronjob'], spellings: [['x-schedule', ON_SERVICE]] },
  // Only the extensions under `deploy`. The others have names such as x-options, which files use for anything.
  ...EXTENSION_KEYS.filter(({ steps }) => steps[0] === 'deploy').map(
    ({ key, extension, steps }): Setting => ({
      words: [key.replaceAll('_', '')],
      spellings: [[extension, `in a service's "${steps.join('.')}"`]],
    }),
  ),
];

/** Advice for an unknown `x-` key that resembles one of Skep's. `allowed` has the keys of its mapping. */
export function adviceForExtension(key: string, allowed: readonly string[]): string | undefined {
  const slip = allowed.find((one) => one.startsWith('x-') && one.length >= SLIP_LENGTH_MIN + 2 && isSlipOf(key, one));
  if (slip !== undefined) return `Did you mean "${slip}"?`;
  const meant = spellingsNear(key.replace(/^x-(skep)?/, ''))[0];
  return meant && advice(key, meant, allowed.includes(meant[0]));
}

/** Warnings for the labels of one definition in a section of a Compose file. */
export function findLabelMisses(definition: SourceNode, section: string): readonly Finding[] {
  const own = nodeAt(definition, ['labels']);
  if (section !== 'services') return missesIn(own, section === 'volumes' ? VOLUME_LABELS : '');
  const mounts = itemsOf(nodeAt(definition, ['volumes']));
  return [
    ...missesIn(own, CONTAINER_LABELS),
    ...missesIn(nodeAt(definition, ['deploy', 'labels']), SERVICE_LABELS),
    ...mounts.flatMap((mount) => missesIn(nodeAt(mount, ['volume', 'labels']), VOLUME_LABELS)),
  ];
}

function missesIn(labels: SourceNode | undefined, where: string): readonly Finding[] {
  return namesIn(labels).flatMap(([name, place]) => {
    const meant = meantByLabel(name);
    if (meant === undefined || (meant[0] === name && meant[1] === where)) return [];
    return { place, text: `the label ${name} has no effect here. ${advice(name, meant, meant[1] === where)}` };
  });
}

function namesIn(labels: SourceNode | undefined): readonly (readonly [string, Place])[] {
  if (labels?.kind === 'mapping') return [...labels.entries].map(([name, { keyPlace }]) => [name, keyPlace]);
  return itemsOf(labels).flatMap((item) =>
    item.kind === 'scalar' ? [[item.text.replace(/=.*/s, ''), item.place] as const] : [],
  );
}

function meantByLabel(name: string): Spelling | undefined {
  if (name.startsWith('x-')) return spellingsNear(name.slice(2))[0];
  const [, vendor = '', word = ''] = /^(?:(?:com|io|org)[._-])?([a-z]+)[._-](.*)/.exec(name.toLowerCase()) ?? [];
  return isSlipOf(vendor, 'skep') ? spellingsNear(word).at(-1) : undefined;
}

function spellingsNear(given: string): readonly Spelling[] {
  const word = given.toLowerCase().replace(/[\s._-]/g, '');
  const isNear = (known: string): boolean => (known.length < SLIP_LENGTH_MIN ? word === known : isSlipOf(word, known));
  return SETTINGS.find(({ words }) => words.some(isNear))?.spellings ?? [];
}

function advice(given: string, [name, where]: Spelling, isInPlace: boolean): string {
  return given === name ? `It belongs ${where}.` : `Did you mean "${name}"${isInPlace ? '' : `, ${where}`}?`;
}
