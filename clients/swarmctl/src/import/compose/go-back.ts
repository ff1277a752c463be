// Gives a project back to Compose. It can be repeated from any point.
import { posix } from 'node:path';
import { nameSome } from '@skep/base';
import { failedWith } from '@skep/deploy/control';
import { STACK_LABEL } from '@skep/objects';
import { listServices, READ } from '../../client/listing.ts';
import { removeObjects } from '../../commands/stack/stack-rm.ts';
import { describeAge } from '../../output/formatting/age.ts';
import { waitUntil } from '../engines.ts';
import { findReturnObstacle } from '../steps.ts';
import { copyBack, listChanges } from './folder-copy.ts';
import { restoreContainers, settled } from './old-containers.ts';
import type { FolderCopy, ImportRecord } from './record.ts';
import type { ImportContext } from './survey.ts';

const NAMED_MAX = 5;

/** `withData` brings what the stack has written into the old folders. Otherwise that stays in the volumes. */
export async function goBack(context: ImportContext, withData: boolean): Promise<void> {
  const { connection, terminal, project, records, report } = context;
  const { name, engine } = project;
  const copies = copiesOf(context);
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
    await settled(copies.map((copy) => copyBack(engine, copy)));
    await records.advance({ phase: 'copying' });
  }
  report("Starting Compose's containers");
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

/** An operator can edit the record, so it must not choose a path of the node. The old containers' mounts do. */
function copiesOf({ project, records }: ImportContext): readonly FolderCopy[] {
  const mounts = project.containers.flatMap(({ Mounts }) => Mounts);
  return (records.record?.copies ?? []).filter(({ source }) => mounts.some(({ Source }) => Source === source));
}

/** The old containers must find their data on their node, and be its only users. */
export async function findUndoObstacles(context: ImportContext, withData: boolean): Promise<readonly string[]> {
  const { connection, project } = context;
  const { engine, containers } = project;
  const inPlace = containers.flatMap(({ Mounts }) => Mounts.flatMap(({ Name }) => Name ?? []));
  const names = [...inPlace, ...(withData ? copiesOf(context).map(({ volume }) => volume) : [])];
  const services = await listServices(connection.control, { stack: project.name });
  const users = [
    ...services.map(({ service }) => service.spec.annotations.name),
    ...containers.map(({ name }) => name),
  ];
  const { volumes } = await connection.volumePins.listLocalVolumes({ names: [], withSizes: false }, READ);
  const isIncomplete = (context.records.record?.containers.length ?? 0) > containers.length;
  return [
    ...(isIncomplete ? [describeRemoved(context)] : []),
    ...volumes
      .filter(({ name }) => names.includes(name))
      .flatMap((volume) => {
        const { name, nodeId, hostname } = volume;
        const moved = `Volume ${name} is on ${hostname} now. Run "swarmctl volume move ${name} ${engine.name}".`;
        return nodeId !== '' && nodeId !== engine.nodeId ? moved : (findReturnObstacle(volume, users) ?? []);
      }),
  ];
}

function describeRemoved({ project: { name, engine, networks }, records }: ImportContext): string {
  const unfence = networks.length === 0 ? '' : `"docker network rm ${networks.map(({ Name }) => Name).join(' ')}" and `;
  return (
    `Compose's containers have been removed. To go back by hand, run "swarmctl stack rm ${name}" and "swarmctl ` +
    `config rm ${records.name}", and then ${unfence}"docker compose up -d" on ${engine.name}. ` +
    'The old folders lack what the stack has written, so copy the volumes into them first.'
  );
}

/** A line for each old folder, with the paths that have changed in its volume so far. */
export async function describeMissingWrites(context: ImportContext): Promise<readonly string[]> {
  const { copiedAtMs = 0 } = context.records.record ?? {};
  const since = `since the import, ${describeAge(copiedAtMs, Date.now())}`;
  const lines = copiesOf(context).map(async (copy) => {
    // The volume may be on another node by now.
    const changes = await listChanges(context.project.engine, copy, copiedAtMs).catch(() => []);
    const paths = changes.map((name) => posix.join(posix.basename(copy.source), name)).sort();
    const examples = paths.length === 0 ? '' : `: ${nameSome(paths, NAMED_MAX)}`;
    return `${copy.source} lacks what was written to the volume ${copy.volume} ${since}${examples}.`;
  });
  return Promise.all(lines);
}
