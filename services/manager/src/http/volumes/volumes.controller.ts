import { randomBytes } from 'node:crypto';
import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import { volumeNameDenial, volumeScopeDenial } from '@skep/access';
import type { VolumePin } from '@skep/contracts';
import {
  BodyFields,
  DockerError,
  formatFilters,
  isPlainVolume,
  type VolumeJson,
  volumePruneFilter,
} from '@skep/docker-api';
import { hasDriverSettings, mountsVolume, volumeRemedy, volumeRemedyWhenVanished } from '@skep/objects';
import type { NodeAnswer } from '../../pool/engine-pool.ts';
import { volumePath, definitionOf, volumeUsage } from '../../pool/engine-volumes.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { deny } from '../access/denial.ts';
import { visibleAnswer } from '../access/visibility.ts';
import { Backend } from '../backend.ts';
import { removeIfUnused } from '../containers/removal.ts';
import { StandaloneRecords } from '../containers/standalone-records.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { listServices } from '../swarm/lists.ts';

interface VolumeList {
  readonly Volumes: readonly VolumeJson[] | null;
  readonly Warnings: readonly string[] | null;
}

interface VolumeScan {
  readonly copies: readonly NodeAnswer<VolumeJson>[];
  readonly pin: VolumePin | undefined;
  /** IDs of the nodes that answered. */
  readonly answering: readonly string[];
}

/** The engines' volumes as one set. A name that several nodes have, as the volume of a service does, is one volume. */
@Controller('volumes')
export class VolumesController {
  constructor(
    private readonly backend: Backend,
    private readonly records: StandaloneRecords,
  ) {}

  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const filters = call.filters(['dangling', 'driver', 'label', 'name']);
    const wantsUnused = filters.get('dangling')?.some((value) => value === 'true' || value === '1') === true;
    const { answers, silent } = await this.backend.pool.askAll(async (engine, signal) => {
      const list = (text: string): Promise<VolumeList> =>
        engine.json({ path: '/volumes', query: { filters: text }, apiMinor: call.apiMinor, signal });
      const used = wantsUnused ? (await list('{"dangling":["false"]}')).Volumes : [];
      return { ...(await list(formatFilters(filters))), used };
    }, call.signal);
    const used = new Set(answers.flatMap(({ value }) => value.used?.map(({ Name }) => Name) ?? []));
    const volumes = Map.groupBy(
      answers
        .flatMap(({ value }) => value.Volumes ?? [])
        .filter((volume) => volumeScopeDenial(this.backend.view, call.principal, volume) === undefined)
        .map((volume) => visibleAnswer(call.principal, 'volume', volume)),
      ({ Name }) => Name,
    );
    const names = [...volumes.keys()].filter((name) => !used.has(name)).sort();
    const warnings = [...silent.map(({ warning }) => warning), ...answers.flatMap(({ value }) => value.Warnings ?? [])];
    call.warn(warnings);
    call.reply(200, {
      Volumes: names.map((name) => volumes.get(name)?.[0]),
      Warnings: warnings.length === 0 ? null : warnings,
    });
  }

  @Post('create')
  async create(@Call() call: DockerCall): Promise<void> {
    const body = new BodyFields(await call.json());
    if (body.object('ClusterVolumeSpec').keys.length > 0 && !['', 'local'].includes(body.text('Driver'))) {
      throw new DockerError(501, 'Create a cluster volume with "swarmctl volume create".');
    }
    const name = body.text('Name') || randomBytes(32).toString('hex');
    call.objectName = name;
    const { copies, answering, pin } = await this.scan(name, call);
    deny(volumeScopeDenial(this.backend.view, call.principal, { Name: name, Labels: body.textMap('Labels') }));
    // A label alone must not claim the name of another stack's future volume.
    if (copies.length === 0 && body.text('Name') !== '')
      deny(volumeNameDenial(this.backend.view, call.principal, name));
    const createOn = async (engine: NodeEngine): Promise<VolumeJson> => {
      const json = { ...body.json, Name: name, ClusterVolumeSpec: undefined };
      const created = await engine.json<VolumeJson>({
        method: 'POST',
        path: '/volumes/create',
        json,
        apiMinor: call.apiMinor,
        signal: call.signal,
      });
      return withNode(created, engine);
    };
    const current = currentCopy(copies, pin);
    if (current !== undefined) return call.reply(201, await createOn(current.engine));
    if (pin !== undefined) await this.refuseEmptyTwin(pin, answering, call);
    const definition = definitionOf({
      Driver: body.text('Driver') || 'local',
      Options: body.textMap('DriverOpts'),
      Labels: body.textMap('Labels'),
    });
    const nodeIds = answering.filter((id) => !copies.some(({ engine }) => engine.nodeId === id));
    const { volume } = await this.backend.api.Containers.pinVolume({ name, nodeIds, definition }, call.internal);
    try {
      call.reply(201, await createOn(this.backend.pool.engine(volume.nodeId)));
    } catch (error) {
      // A node that did not answer may have the volume.
      if (error instanceof DockerError && error.status !== 503 && pin === undefined) await this.unpin([name], call);
      throw error;
    }
  }

  @Get(':name')
  async inspect(@Call() call: DockerCall, @Param('name') name: string): Promise<void> {
    const { copies, pin } = await this.scan(name, call);
    const first = currentCopy(copies, pin);
    if (first === undefined) throw noSuchVolume(name);
    call.reply(200, withNode(visibleAnswer(call.principal, 'volume', first.value), first.engine));
  }

  @Delete(':name')
  async remove(@Call() call: DockerCall, @Param('name') name: string): Promise<void> {
    const { signal, apiMinor, query } = call;
    const { copies, pin } = await this.scan(name, call);
    if (copies.length === 0 && pin === undefined && !call.flag('force')) throw noSuchVolume(name);
    if (copies.length === 0) deny(volumeNameDenial(this.backend.view, call.principal, name));
    if (pin?.operation !== undefined) {
      throw new DockerError(409, `remove ${name}: volume is in use by a ${pin.operation.kind}`);
    }
    // Either every copy is removed or none is.
    const filters = JSON.stringify({ volume: [name] });
    for (const { engine } of copies.length > 1 ? copies : []) {
      const users = await engine.json<{ Id: string }[]>({
        path: '/containers/json',
        query: { all: '1', filters },
        signal,
      });
      if (users.length === 0) continue;
      throw new DockerError(409, `remove ${name}: volume is in use - [${users.map(({ Id }) => Id).join(', ')}]`);
    }
    const holders = copies.filter(({ value }) => isPlainVolume(value)).map(({ engine }) => engine.name);
    if (holders.length > 1) {
      const places = `${holders.length} separate copies, on ${holders.sort().join(', ')}`;
      // The docker CLI prints no warning of a removal that succeeds.
      if (!call.flag('force')) throw new DockerError(409, severalCopies(name, places));
      call.warn([`removed ${places}`]);
    }
    const path = volumePath(name);
    for (const { engine } of copies) await engine.json({ method: 'DELETE', path, query, apiMinor, signal });
    await this.unpin([name], call);
    call.reply(204);
  }

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    const { signal } = call;
    const filters = call.filters(['all', 'label', 'label!']);
    const { volumes: pins } = await this.records.list(call, { fresh: true });
    const isSelected = volumePruneFilter(filters, call.apiMinor, await this.keptVolumes(pins, call));
    const pinnedIds = new Map(pins.map(({ id, nodeId }) => [id, nodeId]));
    const query = { filters: '{"dangling":["true"]}' };
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, within) => engine.json<VolumeList>({ path: '/volumes', query, signal: within }),
      signal,
    );
    const removed = new Set<string>();
    const unpinned: string[] = [];
    let reclaimedBytes = 0;
    await Promise.all(
      answers.map(async ({ engine, value }) => {
        const selected = value.Volumes?.filter(isSelected) ?? [];
        if (selected.length === 0) return;
        const usage = await volumeUsage(engine, signal);
        for (const { Name } of selected) {
          if (!(await removeIfUnused(engine, volumePath(Name), signal))) continue;
          removed.add(Name);
          if (pinnedIds.get(Name) === engine.nodeId) unpinned.push(Name);
          reclaimedBytes += Math.max(usage.get(Name)?.Size ?? 0, 0);
        }
      }),
    );
    await this.unpin(unpinned, call);
    call.warn(silent.map(({ warning }) => warning));
    call.reply(200, { VolumesDeleted: [...removed], SpaceReclaimed: reclaimedBytes });
  }

  /** A volume's copies and its pin. Throws DockerError if its node is silent, or it is another stack's. */
  private async scan(name: string, call: DockerCall): Promise<VolumeScan> {
    const path = volumePath(name);
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, signal) => engine.find<VolumeJson>({ path, apiMinor: call.apiMinor, signal }),
      call.signal,
    );
    const pin = (await this.records.list(call)).volumes.find(({ id }) => id === name);
    const lost = silent.find(({ node }) => node.id === pin?.nodeId);
    if (lost !== undefined) throw new DockerError(503, `Volume "${name}" is unavailable: ${lost.warning}.`);
    call.warn(silent.map(({ warning }) => warning));
    const copies = answers.flatMap(({ engine, value }) => (value === undefined ? [] : [{ engine, value }]));
    for (const { value } of copies) deny(volumeScopeDenial(this.backend.view, call.principal, value));
    return { copies, pin, answering: answers.map(({ engine }) => engine.nodeId) };
  }

  /** Tools create a volume that they cannot find. That must not replace one whose data is lost or out of reach. */
  private async refuseEmptyTwin(pin: VolumePin, answering: readonly string[], call: DockerCall): Promise<void> {
    const { id: name, nodeId, hostname } = pin;
    if (nodeId === '' || pin.unused || hasDriverSettings(pin.definition)) return;
    if (!answering.includes(nodeId)) {
      const problem = `Volume "${name}" is on node ${hostname ?? nodeId}, which has left the cluster.`;
      throw new DockerError(409, `${problem} ${volumeRemedy(name, 'removed')}`);
    }
    if (pin.missing === true || (pin.created === true && (await this.keptVolumes([pin], call))(name))) {
      const problem = `Volume "${name}" has vanished from node ${hostname ?? nodeId}.`;
      throw new DockerError(409, `${problem} ${volumeRemedyWhenVanished(name)}`);
    }
  }

  /** A volume has no container while its service is scaled to zero or runs on other nodes, or while it is moved. */
  private async keptVolumes(pins: readonly VolumePin[], call: DockerCall): Promise<(name: string) => boolean> {
    const { services } = await listServices(this.backend, call);
    const mounts = services.flatMap((service) =>
      service.spec.task.container.mounts.map((mount) => ({ service, mount })),
    );
    const busy = new Set(pins.flatMap(({ id, operation }) => (operation === undefined ? [] : [id])));
    return (name) => busy.has(name) || mounts.some(({ service, mount }) => mountsVolume(service, mount, name));
  }

  private async unpin(names: readonly string[], call: DockerCall): Promise<void> {
    if (names.length > 0) await this.backend.api.Containers.unpinVolumes({ names }, call.internal);
  }
}

/** The copy that stands for the volume. A stale one never does. */
function currentCopy(copies: VolumeScan['copies'], pin: VolumePin | undefined): NodeAnswer<VolumeJson> | undefined {
  const pinned = copies.find(({ engine }) => engine.nodeId === pin?.nodeId);
  const areOthersStale = pin?.hostname !== undefined && pin.perNode !== true && !hasDriverSettings(pin.definition);
  return areOthersStale ? pinned : (pinned ?? copies[0]);
}

function severalCopies(name: string, places: string): string {
  return (
    `remove ${name}: the volume has ${places}. Add --force to delete them all, ` +
    `or delete one with "swarmctl volume rm --node NODE ${name}".`
  );
}

function withNode(volume: VolumeJson, { nodeId: ID, name: Name }: NodeEngine): VolumeJson & { readonly Node: object } {
  return { ...volume, Node: { ID, Name } };
}

function noSuchVolume(name: string): DockerError {
  return new DockerError(404, `get ${name}: no such volume`);
}
