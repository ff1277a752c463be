import { sectionsOf, slotNameOf } from '../pools.ts';
import { CERTIFICATE_LIST, certificateEntryOf, certificateFileOf } from '../render/render-certificates.ts';
import type { Setup } from '../render/render-files.ts';
import { MAP_NAMES } from '../render/render-maps.ts';

export interface RuntimeCommand {
  readonly line: string;
  readonly payload?: string;
  /** What HAProxy answers on success, if it answers anything. */
  readonly success?: RegExp;
}

/**
 * The commands that take a running process from one setup to the next, which has the same pools. What is new is
 * complete before a request can find it, and what is old is removed only when none can.
 */
export function computeCommands(before: Setup, after: Setup): readonly RuntimeCommand[] {
  const slots = slotCommands(before, after);
  const certificates = certificateCommands(before, after);
  const maps = MAP_NAMES.map((name) => mapCommands(`${name}.map`, before.maps[name], after.maps[name]));
  return [slots, certificates, ...maps]
    .flatMap(({ additions }) => additions)
    .concat([...maps.toReversed(), slots, certificates].flatMap(({ removals }) => removals));
}

interface Changes {
  readonly additions: RuntimeCommand[];
  readonly removals: RuntimeCommand[];
}

function slotCommands(before: Setup, after: Setup): Changes {
  const changes: Changes = { additions: [], removals: [] };
  for (const [poolIndex, { name, slots }] of after.pools.entries()) {
    for (const [index, slot] of slots.entries()) {
      if (slot === undefined) continue;
      const old = before.pools[poolIndex]?.slots[index];
      const wasActive = old?.isRetired === false;
      const set = (setting: string, answer: Pick<RuntimeCommand, 'success'> = {}): RuntimeCommand[] =>
        sectionsOf(name).map((section) => ({
          line: `set server ${section}/${slotNameOf(index)} ${setting}`,
          ...answer,
        }));
      if (slot.isRetired) {
        // Unlike "drain", this also turns sticky clients away.
        if (wasActive) changes.removals.push(...set('state maint'));
        continue;
      }
      const { address, port, weight } = slot.backend;
      if (!wasActive) changes.additions.push(...set(`addr ${address} port ${port}`, { success: /change/ }));
      if (!wasActive || old.backend.weight !== weight) changes.additions.push(...set(`weight ${weight}`));
      if (!wasActive) changes.additions.push(...set('state ready'));
    }
  }
  return changes;
}

function certificateCommands(before: Setup, after: Setup): Changes {
  const changes: Changes = { additions: [], removals: [] };
  for (const [host, pem] of after.certificates) {
    const old = before.certificates.get(host);
    if (old === pem) continue;
    const file = certificateFileOf(host);
    if (old === undefined) changes.additions.push({ line: `new ssl cert ${file}`, success: /^New empty/ });
    changes.additions.push(
      { line: `set ssl cert ${file}`, payload: pem, success: /^Transaction (created|updated)/ },
      { line: `commit ssl cert ${file}`, success: /Success!/ },
    );
    if (old !== undefined) continue;
    const payload = certificateEntryOf(host, after.exceptions);
    changes.additions.push({ line: `add ssl crt-list ${CERTIFICATE_LIST}`, payload, success: /Success!/ });
  }
  for (const host of before.certificates.keys()) {
    if (after.certificates.has(host)) continue;
    const file = certificateFileOf(host);
    changes.removals.push(
      { line: `del ssl crt-list ${CERTIFICATE_LIST} ${file}`, success: /deleted/ },
      { line: `del ssl cert ${file}`, success: /deleted/ },
    );
  }
  return changes;
}

function mapCommands(file: string, before: ReadonlyMap<string, string>, after: ReadonlyMap<string, string>): Changes {
  return {
    additions: [...after]
      .filter(([key, value]) => before.get(key) !== value)
      .map(([key, value]) => ({ line: `${before.has(key) ? 'set' : 'add'} map ${file} ${key} ${value}` })),
    removals: [...before.keys()].filter((key) => !after.has(key)).map((key) => ({ line: `del map ${file} ${key}` })),
  };
}
