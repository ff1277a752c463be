import { mkdirSync, writeFileSync } from 'node:fs';
import type { Orchestrator } from './orchestrators.ts';

/** Writes the Compose file of the stack `shop`, and returns the arguments that deploy it and wait for the result. */
export function writeStack(system: Orchestrator, services: Readonly<Record<string, object>>): string[] {
  const file = `${projectOf(system)}/compose.yaml`;
  mkdirSync(projectOf(system), { recursive: true });
  writeFileSync(file, JSON.stringify({ version: '3.8', services }));
  return ['stack', 'deploy', ...system.deployFlags, '-c', file, 'shop'];
}

export function projectOf(system: Orchestrator): string {
  return `${system.leader.directory}/project`;
}

/** Services from `app0` on, each with twenty lines in its log. */
export function quietServices(count: number, image: string): Record<string, object> {
  const service = { image, command: ['sh', '-c', 'seq 20; exec sleep 9999'], deploy: { endpoint_mode: 'dnsrr' } };
  return Object.fromEntries(Array.from({ length: count }, (_, at) => [`app${at}`, service]));
}
