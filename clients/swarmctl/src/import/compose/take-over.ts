// An import is a deploy that stops Compose's containers once everything is checked. It can be repeated from any point.
import { deployStack, type StackRequest } from '@skep/deploy';
import { filesIn } from '@skep/objects';
import { warn } from '../../cli/warning.ts';
import { listNetworks, READ } from '../../client/listing.ts';
import { rethrowProblems } from '../../commands/apply/deploy-shell.ts';
import { StackBuilder } from '../../commands/stack/stack-builder.ts';
import { awaitDeploy, deployOptionsOf } from '../../commands/stack/stack-deploy.ts';
import { readOrigin } from '../../commands/stack/stack-origin.ts';
import { NotConverged } from '../../wait/not-converged.ts';
import { createNetwork } from '../steps.ts';
import { copyLive, copyRest } from './folder-copy.ts';
import { keepDigest } from './images.ts';
import { fenceNetworks, settled, stopContainers } from './old-containers.ts';
import { awaitOpenPorts, findOpenPorts } from './open-ports.ts';
import type { FolderCopy } from './record.ts';
import { asImporting, type ImportContext, type Survey } from './survey.ts';

/** Resolves when the stack serves. `onBegun` is called once this run, and no other, is in charge of the project. */
export async function startStack(context: ImportContext, found: Survey, onBegun: () => void): Promise<void> {
  const { project, records, terminal, report } = context;
  const written = Promise.withResolvers<void>();
  let interrupted: AbortSignal | undefined;
  const prepare = async (): Promise<void> => {
    const { containers, networks, engine } = project;
    const before = records.record;
    const isSwitched = before?.phase === 'switched';
    await records.write(
      isSwitched
        ? before
        : {
            ...{ version: 1, phase: 'copying', nodeId: engine.nodeId, networks, copies: found.copies },
            volumes: [...new Set(found.pairs.flatMap(({ old }) => old.Name ?? []))],
            containers: containers.map(({ name, runs, restartPolicy }) => ({ name, runs, restartPolicy })),
            openPorts: await findOpenPorts(project, before?.openPorts),
          },
    );
    onBegun();
    await createObjects(context, found);
    if (!isSwitched) {
      for (const { source } of found.copies) report(`Copying ${source}`);
      await settled(found.copies.map((copy) => copyLive(engine, copy)));
    }
    await found.request.prepare?.();
    // Ctrl-C must not leave the project stopped, so from here it takes effect when the services are written.
    void terminal.interruptible((signal) => ((interrupted = signal), written.promise));
    report("Stopping Compose's containers. If the connection breaks, run the command again.");
    await stopContainers(project);
    await fenceNetworks(project);
    if (!isSwitched) {
      const ends = await settled(found.copies.map((copy) => copyRest(engine, copy, unwrittenDigestOf(found, copy))));
      await records.advance({ phase: 'switched', copiedAtMs: Math.max(0, ...ends) });
    }
    report(`Starting the stack ${project.name}`);
  };
  const onWritten = (): void => {
    written.resolve();
    if (interrupted?.aborted)
      throw new NotConverged('The import was interrupted. The stack goes on starting.', 'progressing');
  };
  // A repeated deploy may change nothing, and would then warn that its message is lost.
  const message = records.record?.phase === 'switched' ? '' : `Import from Docker Compose on ${project.engine.name}`;
  await deploy(context, found, { ...found.request, prepare }, { message, onWritten }).finally(written.resolve);
  const specs = found.request.desired.services.map(({ spec }) => spec);
  await awaitOpenPorts(context, specs);
}

/** Deploys the stack without what `asImporting` added. That restarts nothing, and gives rollbacks a clean revision. */
export async function untieStack(context: ImportContext, found: Survey, message: string): Promise<void> {
  const { desired } = found.request;
  const services = desired.services.map((one) => ({ ...one, spec: asImporting(one.spec, context.project, false) }));
  const quiet = { ...context, waiting: { ...context.waiting, quiet: true } };
  await deploy(quiet, found, { ...found.request, desired: { ...desired, services }, prepare: undefined }, { message });
}

async function deploy(
  context: ImportContext,
  found: Survey,
  request: StackRequest,
  { message, onWritten }: { readonly message: string; readonly onWritten?: () => void },
): Promise<void> {
  const { connection, terminal, waiting } = context;
  const { input } = found;
  const origin = await readOrigin({ address: connection.address, folder: input.folders.project, message }, terminal);
  const submitted = await deployStack(connection.control, request, {
    ...deployOptionsOf(connection, input, waiting, terminal),
    onStep: (step) => void (step.kind === 'warning' && request.prepare && warn(terminal, step.message)),
    file: found.request.file,
    origin,
    // The way back of an import leads to Compose.
    onFailure: 'none',
  }).catch(rethrowProblems());
  onWritten?.();
  await awaitDeploy(connection, submitted, { ...waiting, stack: request.stack }, terminal);
}

async function createObjects({ connection, project }: ImportContext, found: Survey): Promise<void> {
  const { engine } = project;
  const builder = new StackBuilder(connection, project.name);
  for (const { imageId, names } of found.images) for (const name of names) await builder.tag(imageId, name);
  for (const image of found.images) await keepDigest(engine, image);
  const existing = (await listNetworks(connection.control)).map(({ spec }) => spec.annotations.name);
  for (const spec of found.request.desired.networks) {
    if (!existing.includes(spec.annotations.name)) await createNetwork(connection, spec);
  }
  for (const { volume: Name } of found.copies) {
    const Labels = found.pairs.find(({ mount }) => mount?.source === Name)?.mount?.volume?.labels;
    await engine.json({ method: 'POST', path: '/volumes/create', json: { Name, Labels } });
  }
  for (const name of found.pinned) await connection.volumePins.adoptVolume({ name, node: engine.nodeId }, READ);
}

/** For a single file that gets a pin only once a container writes to it: the digest that it has on this machine. */
function unwrittenDigestOf({ deliveries }: Survey, { volume }: FolderCopy): string | undefined {
  const delivery = deliveries.find(({ mount }) => mount.source === volume && mount.project.pinsOnWrite);
  return delivery && filesIn(delivery.set)[0]?.digest;
}
