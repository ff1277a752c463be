// Gives a project back to Compose. It can be repeated from any point.
import { posix } from 'node:path';
import { nameSome } from '@skep/base';
import type { PortConfig } from '@skep/contracts';
import { stackOf } from '@skep/deploy';
import { failedWith } from '@skep/deploy/control';
import { isProxyPort, resolvePort, STACK_LABEL } from '@skep/objects';
import { listServices, READ } from '../../client/listing.ts';
import { removeObjects } from '../../commands/stack/stack-rm.ts';
import { describeAge } from '../../output/formatting/age.ts';
import { waitUntil } from '../engines.ts';
import { findReturnObstacle } from '../steps.ts';
import { oldPortsOf } from './differences.ts';
import { copyBack, listChanges } from './folder-copy.ts';
import { restoreContainers, settled } from './old-containers.ts';
import type { ImportRecord } from './record.ts';
import type { ImportContext } from './survey.ts';

const NAMED_MAX = 5;

/** `withData` brings what the stack has written into the old folders. Otherwise that stays in the volumes. */
export async function goBack(context: ImportContext, withData: boolean): Promise<void> {
  const { connection, terminal, project, records, report } = context;
  const { name, engine } = project;
  const { copies = [], copiedAtMs = 0 } = records.record ?? {};
  if (hasNewerVolumes(records.record)) await records.advance({ phase: withData ? 'returning' : 'returned' });
  await removeObjects(connection, [name], { known: [name] }, terminal);
  const query = { filters: JSON.stringify({ label: [`${STACK_LABEL}=${name}`] }) };
  const hasExited = async (): Promise<boolean> =>
    (await engine.json<readonly { readonly Id: string }[]>({ path: '/containers/json', query })).every(({ Id }) =>
      project.containers.some((one) => one.Id === Id),
    );
  await waitUntil(`the tasks of ${name} to exit`, hasExited);
  if (records.record?.phase === 'returning') {
    for (const { source } of copies) report(`Copying the stack's writes back to ${source}`);
    const kept = (await settled(copies.map((copy) => copyBack(engine, copy, copiedAtMs)))).flat();
    if (kept.length > 0) report(`Changed on both sides, with the server's version in: ${nameSome(kept, NAMED_MAX)}`);
    await records.advance({ phase: 'copying' });
  }
  if (project.containers.length > 0) report("Starting Compose's containers");
  await restoreContainers(project);
  for (const volume of new Set(records.record?.phase === 'copying' ? copies.map((one) => one.volume) : [])) {
    await connection.volumePins.removeLocalVolume({ name: volume }, READ).catch((error: unknown) => {
      if (!failedWith(error, 'not-found')) throw error;
    });
  }
  await records.remove();
}

export function hasNewerVolumes(record: ImportRecord | undefined): boolean {
  return record?.phase === 'switched' || record?.phase === 'done';
}

/** Whether any of the recorded containers has been removed, as by "docker compose down" or a prune. */
export function areRemoved({ project, records }: ImportContext): boolean {
  return (records.record?.containers.length ?? 0) > project.containers.length;
}

/** The old containers must find their data on their node, be its only users, and get their ports. */
export async function findUndoObstacles(context: ImportContext, withData: boolean): Promise<readonly string[]> {
  const { connection, project, records } = context;
  const { engine, containers } = project;
  const { volumes: inPlace = [], copies = [] } = records.record ?? {};
  const names = [...inPlace, ...(withData ? copies.map(({ volume }) => volume) : [])];
  const [services, { volumes }, { settings }, { findings }] = await Promise.all([
    listServices(connection.control).then((listed) => listed.map(({ service }) => service)),
    connection.volumePins.listLocalVolumes({ names: [], withSizes: false }, READ),
    connection.proxy.getProxy({}, READ),
    connection.volumePins.inspectHostPaths({ paths: copies.map(({ source }) => source) }, READ),
  ]);
  const own = services.filter((one) => stackOf(one) === project.name);
  const users = [...own.map(({ spec }) => spec.annotations.name), ...containers.map(({ name }) => name)];
  const ports = containers.flatMap(oldPortsOf).flatMap(({ publishedPort, protocol }) => {
    const isIt = (one: PortConfig): boolean =>
      one.publishedPort === publishedPort && resolvePort(one).protocol === protocol;
    const holder = services.find((one) => !own.includes(one) && one.endpoint?.ports.some(isIt))?.spec.annotations.name;
    const need = `The old containers need port ${publishedPort}`;
    if (settings?.enabled && isProxyPort({ publishedPort, protocol }))
      return `${need}, which Skep's proxy has. Run "swarmctl proxy disable", which ends every route.`;
    return holder === undefined ? [] : `${need}, which the service ${holder} has. Give that another one.`;
  });
  const data = volumes
    .filter(({ name }) => names.includes(name))
    .flatMap((volume) => {
      const { name, nodeId, hostname } = volume;
      const moved = `Volume ${name} is on ${hostname} now. Run "swarmctl volume move ${name} ${engine.name}".`;
      return nodeId !== '' && nodeId !== engine.nodeId ? moved : (findReturnObstacle(volume, users) ?? []);
    });
  const gone = findings
    .filter(({ nodeId, kind }) => nodeId === engine.nodeId && kind === 'missing')
    .map(({ path }) => `${engine.name} no longer has ${path}. Create it empty, and use --with-data.`);
  const isCopiedBack = withData && hasNewerVolumes(records.record) && copies.length > 0;
  const busy = containers
    .filter(({ State }) => isCopiedBack && State.Running)
    .map(({ name }) => `${name} runs again, so its folder may have newer data. Stop it, or leave out --with-data.`);
  return [...new Set([...ports, ...data, ...gone, ...busy])];
}

/** A line for each old folder, with the paths that have changed in its volume so far. */
export async function describeMissingWrites(context: ImportContext): Promise<readonly string[]> {
  const { copies = [], copiedAtMs = 0 } = context.records.record ?? {};
  const since = `since the import, ${describeAge(copiedAtMs, Date.now())}`;
  const lines = copies.map(async (copy) => {
    // The volume may be on another node by now.
    const changes = await listChanges(context.project.engine, copy, copiedAtMs).catch(() => []);
    const paths = changes.map((name) => posix.join(posix.basename(copy.source), name)).sort();
    const examples = paths.length === 0 ? '' : `: ${nameSome(paths, NAMED_MAX)}`;
    return `${copy.source} lacks what was written to the volume ${copy.volume} ${since}${examples}.`;
  });
  return Promise.all(lines);
}
