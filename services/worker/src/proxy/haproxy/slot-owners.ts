import { rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readIfPresent } from '@skep/adapter-state-dir';
import type { HaproxyMaster } from './haproxy-master.ts';
import { askBusySlots, parseRequests } from './haproxy-tables.ts';
import { type Pool, slotNameOf } from '../pools.ts';

type Owners = Map<string, string>;

/**
 * The ID of the backend in each "POOL/SLOT" of each process, which HAProxy does not know. A file keeps them for the
 * next worker.
 */
export class SlotOwners {
  private readonly file: string;
  private byProcess = new Map<number, Owners>();

  constructor(runDirectory: string) {
    this.file = path.join(runDirectory, 'slots.json');
  }

  async load(): Promise<void> {
    const stored = JSON.parse((await readIfPresent(this.file)) ?? '[]') as [number, [string, string][]][];
    this.byProcess = new Map(stored.map(([pid, owners]) => [pid, new Map(owners)]));
  }

  async record(pid: number, pools: readonly Pool[]): Promise<void> {
    const owners: Owners = new Map();
    for (const { name, slots } of pools) {
      for (const [index, slot] of slots.entries())
        if (slot) owners.set(`${name}/${slotNameOf(index)}`, slot.backend.id);
    }
    this.byProcess.set(pid, owners);
    const text = JSON.stringify([...this.byProcess].map(([process, slots]) => [process, [...slots]]));
    await writeFile(`${this.file}.new`, text);
    await rename(`${this.file}.new`, this.file);
  }

  keepOnly(pids: readonly number[]): void {
    for (const pid of this.byProcess.keys()) if (!pids.includes(pid)) this.byProcess.delete(pid);
  }

  /** The backends that are not listed, and have requests or can still get some. Those of `overdue` ones are ended. */
  async findDraining(
    listed: ReadonlySet<string>,
    master: Pick<HaproxyMaster, 'ask' | 'processes'>,
    overdue: ReadonlySet<string> = new Set(),
  ): Promise<Set<string>> {
    const draining = new Set<string>();
    const unlistedIn = (owners: Owners): [string, string][] => [...owners].filter(([, id]) => !listed.has(id));
    if ([...this.byProcess.values()].every((owners) => unlistedIn(owners).length === 0)) return draining;
    const { current, old } = await master.processes().catch(() => ({ current: undefined, old: undefined }));
    if (old !== undefined) this.keepOnly([current ?? 0, ...old]);
    for (const [pid, owners] of this.byProcess) {
      const unlisted = unlistedIn(owners);
      if (unlisted.length === 0) continue;
      const ended = unlisted.flatMap(([slot, id]) => (overdue.has(id) ? slot : []));
      // After a failure, the slots are still busy at the next look.
      await endRequests(master, pid, ended).catch(() => undefined);
      // If a process does not answer, its requests are taken to go on.
      const busy = await findBusySlots(master, pid, unlisted, pid === current).catch(() => undefined);
      for (const [slot, id] of unlisted) {
        if (busy?.has(slot) === false) owners.delete(slot);
        else draining.add(id);
      }
    }
    return draining;
  }
}

/** One by one, because an old process refuses commands for a whole server. */
async function endRequests(master: Pick<HaproxyMaster, 'ask'>, pid: number, slots: readonly string[]): Promise<void> {
  if (slots.length === 0) return;
  const requests = parseRequests(await master.ask(pid, 'show sess')).filter(({ slot }) => slots.includes(slot));
  for (const { id } of requests) await master.ask(pid, `shutdown session ${id}`);
}

async function findBusySlots(
  master: Pick<HaproxyMaster, 'ask'>,
  pid: number,
  slots: readonly [string, string][],
  isCurrent: boolean,
): Promise<Set<string>> {
  if (!isCurrent) return new Set(parseRequests(await master.ask(pid, 'show sess')).map(({ slot }) => slot));
  const pools = new Set(slots.map(([slot]) => slot.slice(0, slot.indexOf('/'))));
  return await askBusySlots([...pools], (line) => master.ask(pid, line));
}
