import { randomBytes } from 'node:crypto';
import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import { volumeNameDenial, volumeScopeDenial } from '@skep/access';
import { BodyFields, DockerError, formatFilters, type VolumeJson, volumePruneFilter } from '@skep/docker-api';
import type { NodeAnswer } from '../../pool/engine-pool.ts';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { deny } from '../access/denial.ts';
import { visibleAnswer } from '../access/visibility.ts';
import { Backend } from '../backend.ts';
import { removeIfUnused } from '../containers/removal.ts';
import { StandaloneRecords } from '../containers/standalone-records.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { listServices } from '../swarm/lists.ts';
import { volumeUsage } from './volume-usage.ts';

interface VolumeList {
  readonly Volumes: readonly VolumeJson[] | null;
  readonly Warnings: readonly string[] | null;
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
    const { copies, answering } = await this.scan(name, call);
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
    if (copies[0] !== undefined) return call.reply(201, await createOn(copies[0].engine));
    const { volume } = await this.backend.api.Containers.pinVolume({ name, nodeIds: answering }, call.internal);
    try {
      call.reply(201, await createOn(this.backend.pool.engine(volume.nodeId)));
    } catch (error) {
      // A node that did not answer may have the volume.
      if (error instanceof DockerError && error.status !== 503) await this.unpin([name], call);
      throw error;
    }
  }

  @Get(':name')
  async inspect(@Call() call: DockerCall, @Param('name') name: string): Promise<void> {
    const [first] = (await this.scan(name, call)).copies;
    if (first === undefined) throw noSuchVolume(name);
    call.reply(200, withNode(visibleAnswer(call.principal, 'volume', first.value), first.engine));
  }

  @Delete(':name')
  async remove(@Call() call: DockerCall, @Param('name') name: string): Promise<void> {
    const { signal, apiMinor, query } = call;
    const { copies } = await this.scan(name, call);
    if (copies.length === 0 && !call.flag('force')) throw noSuchVolume(name);
    if (copies.length === 0) deny(volumeNameDenial(this.backend.view, call.principal, name));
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
    const path = `/volumes/${encodeURIComponent(name)}`;
    for (const { engine } of copies) await engine.json({ method: 'DELETE', path, query, apiMinor, signal });
    await this.unpin([name], call);
    call.reply(204);
  }

  @Post('prune')
  async prune(@Call() call: DockerCall): Promise<void> {
    const { signal } = call;
    const filters = call.filters(['all', 'label', 'label!']);
    const isSelected = volumePruneFilter(filters, call.apiMinor, await this.mountedVolumes(call));
    const query = { filters: '{"dangling":["true"]}' };
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, within) => engine.json<VolumeList>({ path: '/volumes', query, signal: within }),
      signal,
    );
    const removed = new Set<string>();
    let reclaimedBytes = 0;
    await Promise.all(
      answers.map(async ({ engine, value }) => {
        const selected = value.Volumes?.filter(isSelected) ?? [];
        if (selected.length === 0) return;
        const usage = await volumeUsage(engine, signal);
        for (const { Name } of selected) {
          if (!(await removeIfUnused(engine, `/volumes/${encodeURIComponent(Name)}`, signal))) continue;
          removed.add(Name);
          reclaimedBytes += Math.max(usage.get(Name)?.Size ?? 0, 0);
        }
      }),
    );
    await this.unpin([...removed], call);
    call.warn(silent.map(({ warning }) => warning));
    call.reply(200, { VolumesDeleted: [...removed], SpaceReclaimed: reclaimedBytes });
  }

  /** A volume's copies, the pinned one first. Throws DockerError if its node is silent, or it is another stack's. */
  private async scan(
    name: string,
    call: DockerCall,
  ): Promise<{ readonly copies: readonly NodeAnswer<VolumeJson>[]; readonly answering: readonly string[] }> {
    const path = `/volumes/${encodeURIComponent(name)}`;
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, signal) => engine.find<VolumeJson>({ path, apiMinor: call.apiMinor, signal }),
      call.signal,
    );
    const pinnedId = (await this.records.list(call)).volumes.find(({ id }) => id === name)?.nodeId;
    const lost = silent.find(({ node }) => node.id === pinnedId);
    if (lost !== undefined) throw new DockerError(503, `Volume "${name}" is unavailable: ${lost.warning}.`);
    call.warn(silent.map(({ warning }) => warning));
    const copies = answers.flatMap(({ engine, value }) => (value === undefined ? [] : [{ engine, value }]));
    for (const { value } of copies) deny(volumeScopeDenial(this.backend.view, call.principal, value));
    copies.sort((a, b) => Number(b.engine.nodeId === pinnedId) - Number(a.engine.nodeId === pinnedId));
    return { copies, answering: answers.map(({ engine }) => engine.nodeId) };
  }

  /** A service's volume has no container while the service is scaled to zero, or runs on other nodes. */
  private async mountedVolumes(call: DockerCall): Promise<Set<string>> {
    const { services } = await listServices(this.backend, call);
    return new Set(services.flatMap(({ spec }) => spec.task.container.mounts.map(({ source }) => source)));
  }

  private async unpin(names: readonly string[], call: DockerCall): Promise<void> {
    if (names.length > 0) await this.backend.api.Containers.unpinVolumes({ names }, call.internal);
  }
}

function withNode(volume: VolumeJson, { nodeId: ID, name: Name }: NodeEngine): VolumeJson & { readonly Node: object } {
  return { ...volume, Node: { ID, Name } };
}

function noSuchVolume(name: string): DockerError {
  return new DockerError(404, `get ${name}: no such volume`);
}
