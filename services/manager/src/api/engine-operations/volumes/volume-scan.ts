import type { VolumePin } from '@skep/contracts';
import { DockerError, formatFilters, type Filters, type VolumeJson } from '@skep/docker-api';
import { hasDriverSettings } from '@skep/objects';
import type { NodeAnswer } from '../../../engines/pool/engine-pool.ts';
import { volumePath } from '../../../engines/pool/engine-volumes.ts';
import type { NodeEngine } from '../../../engines/pool/node-engine.ts';
import { askEngines } from '../ask-engines.ts';
import { listRecords } from '../containers/standalone-records.ts';
import type { OperationCall } from '../operation-call.ts';

export interface VolumeList {
  readonly Volumes: readonly VolumeJson[] | null;
  readonly Warnings: readonly string[] | null;
}

/** A name that several nodes have, as the volume of a service does, is one volume with several copies. */
export interface VolumeScan {
  readonly name: string;
  readonly copies: readonly NodeAnswer<VolumeJson>[];
  readonly pin: VolumePin | undefined;
  /** IDs of the nodes that answered. */
  readonly answering: readonly string[];
}

/** Throws DockerError if the node to which the volume is pinned does not answer. */
export async function scanVolume(call: OperationCall, name: string): Promise<VolumeScan> {
  const request = { path: volumePath(name), apiMinor: call.apiMinor };
  const { answers, silent } = await askEngines(call, (engine, signal) =>
    engine.find<VolumeJson>({ ...request, signal }),
  );
  const pin = (await listRecords(call)).volumes.find(({ id }) => id === name);
  const lost = silent.find(({ node }) => node.id === pin?.nodeId);
  if (lost !== undefined) throw new DockerError(503, `Volume "${name}" is unavailable: ${lost.warning}.`);
  const copies = answers.flatMap(({ engine, value }) => (value === undefined ? [] : [{ engine, value }]));
  return { name, copies, pin, answering: answers.map(({ engine }) => engine.nodeId) };
}

/** Every copy that the filters select. A volume is dangling only if no node uses it. */
export async function listVolumeCopies(call: OperationCall, filters: Filters): Promise<VolumeList> {
  const wantsUnused = filters.get('dangling')?.some((value) => value === 'true' || value === '1') === true;
  const { answers, silent } = await call.cluster.pool.askAll(async (engine, signal) => {
    const list = (text: string): Promise<VolumeList> =>
      engine.json({ path: '/volumes', query: { filters: text }, apiMinor: call.apiMinor, signal });
    const used = wantsUnused ? (await list('{"dangling":["false"]}')).Volumes : [];
    return { ...(await list(formatFilters(filters))), used };
  }, call.signal);
  const used = new Set(answers.flatMap(({ value }) => value.used?.map(({ Name }) => Name) ?? []));
  const warnings = [...silent.map(({ warning }) => warning), ...answers.flatMap(({ value }) => value.Warnings ?? [])];
  call.warn(warnings);
  return {
    Volumes: answers.flatMap(({ value }) => value.Volumes ?? []).filter(({ Name }) => !used.has(Name)),
    Warnings: warnings.length === 0 ? null : warnings,
  };
}

/** Throws DockerError if the volume has no current copy. */
export function inspectVolume(scan: VolumeScan): VolumeJson {
  const current = currentCopy(scan);
  if (current === undefined) throw noSuchVolume(scan.name);
  return withNode(current.value, current.engine);
}

/** The copy that stands for the volume. A stale one never does. */
export function currentCopy({ copies, pin }: VolumeScan): NodeAnswer<VolumeJson> | undefined {
  const pinned = copies.find(({ engine }) => engine.nodeId === pin?.nodeId);
  const areOthersStale = pin?.hostname !== undefined && pin.perNode !== true && !hasDriverSettings(pin.definition);
  return areOthersStale ? pinned : (pinned ?? copies[0]);
}

export function withNode(volume: VolumeJson, engine: NodeEngine): VolumeJson & { readonly Node: object } {
  return { ...volume, Node: { ID: engine.nodeId, Name: engine.name } };
}

export function noSuchVolume(name: string): DockerError {
  return new DockerError(404, `get ${name}: no such volume`);
}
