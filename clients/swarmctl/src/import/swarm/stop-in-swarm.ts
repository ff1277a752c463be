import { setTimeout as sleep } from 'node:timers/promises';
import { STACK_LABEL } from '@skep/objects';
import { copyVolume } from './anonymous-volumes.ts';
import type { PlannedService } from './plan.ts';
import type { ImportContext } from './survey.ts';
import { get, waitUntil } from '../engines.ts';
import { type ImportRecord, type SwarmTask, withRecord } from './swarm-state.ts';

/** The states in which a task may have a container that runs, or be about to start one. */
const ACTIVE_STATES = ['starting', 'running'];
/** Nodes get as long to change their ports as the leader gives them for any network change. */
const HANDOVER_MS = 5_000;

export function setPhase(
  { client }: ImportContext,
  { source, footprint }: PlannedService,
  phase: ImportRecord['phase'],
): Promise<void> {
  return client.update(source.ID, (spec) => withRecord(spec, { ...footprint, phase }));
}

/** Stops a service without removing it, waits for its containers to exit, and saves their anonymous volumes. */
export async function stopInSwarm(context: ImportContext, service: PlannedService): Promise<void> {
  const { client, report } = context;
  const { name, source, spec, footprint, record } = service;
  if (record !== undefined && record.phase !== 'begun' && record.phase !== 'stopped') return;
  report(`Stopping ${name} in Swarm`);
  await setPhase(context, service, 'stopped');
  const graceMs = spec.task.container.stopGracePeriodMs ?? 0;
  const path = `/tasks?filters=${encodeURIComponent(JSON.stringify({ service: [source.ID] }))}`;
  const isActive = ({ DesiredState, Status }: SwarmTask): boolean =>
    DesiredState === 'running' || ACTIVE_STATES.includes(Status.State);
  const hasStopped = async (): Promise<boolean> => !(await get<SwarmTask[]>(client.manager, path)).some(isActive);
  await waitUntil(`Swarm to stop ${name}`, hasStopped, graceMs);
  await client.waitForExit(source.ID, name, graceMs);
  const stack = spec.annotations.labels[STACK_LABEL];
  for (const saved of footprint.saved) {
    report(`Saving ${saved.target} of ${name} as the volume ${saved.name}`);
    await copyVolume(client, saved, stack === undefined ? {} : { [STACK_LABEL]: stack });
  }
  await setPhase(context, service, 'saved');
}

/** Runs `stop` for the services without data, and then for the others, so that clients end before their databases. */
export async function clientsFirst(
  services: readonly PlannedService[],
  stop: (service: PlannedService) => Promise<void>,
): Promise<void> {
  for (const hasData of [false, true]) await Promise.all(services.filter((one) => one.hasData === hasData).map(stop));
}

/** Gives every node time to send new connections to the other cluster, and the open requests time to end. */
export async function awaitHandover({ report }: ImportContext): Promise<void> {
  report('Handing over the published ports');
  await sleep(HANDOVER_MS);
}
