import type { HypotheticalChange } from '@skep/contracts';
import { fileMethods, PLAN_DEADLINE_MS } from '@skep/deploy/control';
import type { Terminal } from '../../cli/terminal.ts';
import type { Connection } from '../../client/connection.ts';
import { listNetworks, listServices } from '../../client/listing.ts';
import { type Existing, type ImportPlan, planImport } from './plan.ts';
import type { SwarmClient } from './swarm-client.ts';
import type { SwarmState } from './swarm-state.ts';

/** Stands for a secret's value in a dry run: "x" in base64. */
const PLACEHOLDER = 'eA==';

export interface ImportContext {
  readonly connection: Connection;
  readonly client: SwarmClient;
  readonly terminal: Terminal;
  readonly withSecrets: boolean;
  readonly withRegistryAuth: boolean;
  readonly stallMs: number;
  readonly report: (line: string) => void;
}

export interface Survey {
  readonly swarm: SwarmState;
  readonly existing: Existing;
  readonly plan: ImportPlan;
}

/** Reads both clusters, and changes neither. */
export async function survey({ connection: { control }, client, withSecrets }: ImportContext): Promise<Survey> {
  const namesOf = (objects: readonly { readonly spec: { readonly annotations: { name: string } } }[]): Set<string> =>
    new Set(objects.map(({ spec }) => spec.annotations.name));
  const existing = {
    services: namesOf((await listServices(control)).map(({ service }) => service)),
    networks: namesOf(await listNetworks(control)),
    secrets: namesOf(await fileMethods(control, 'secret').list()),
    configs: namesOf(await fileMethods(control, 'config').list()),
  };
  const swarm = await client.read();
  return { swarm, existing, plan: planImport(swarm, existing, withSecrets) };
}

/** What the managers would refuse. */
export async function findRefusals(connection: Connection, { swarm, plan, existing }: Survey): Promise<string[]> {
  const services = plan.groups.flatMap((group) => group.services).filter(({ name }) => !existing.services.has(name));
  const secrets = swarm.secrets.map(({ Spec }) => Spec.Name).filter((name) => !existing.secrets.has(name));
  const changes = [
    ...plan.networks.map((spec) => ({ kind: 'network', spec }) as const),
    ...plan.configs.map((spec) => ({ kind: 'config', spec }) as const),
    ...secrets.map(
      (name) => ({ kind: 'secret', spec: { annotations: { name, labels: {} }, data: PLACEHOLDER } }) as const,
    ),
    ...services.map(({ spec }) => ({ kind: 'service', spec }) as const),
  ] satisfies HypotheticalChange[];
  if (changes.length === 0) return [];
  const request = { changes, listRefusals: true, validateOnly: true };
  const { refusals } = await connection.control.planChanges(request, { deadlineMs: PLAN_DEADLINE_MS });
  return (refusals?.items ?? []).map(({ changeIndex, message }) => {
    const change = changes[changeIndex];
    return `The ${change?.kind} ${change?.spec.annotations.name} cannot move: ${message}`;
  });
}
