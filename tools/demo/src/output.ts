import { styleText } from 'node:util';
import type { DemoCluster } from './demo-cluster.ts';

export function heading(text: string): void {
  console.log(`\n${styleText('bold', `== ${text}`)}`);
}

export async function showSwarmctl(cluster: DemoCluster, args: readonly string[]): Promise<void> {
  console.log(`$ swarmctl ${args.join(' ')}`);
  process.stdout.write(await cluster.swarmctl(args));
}

/** A bar for each replica that has answered. */
export function printSpread(replicas: readonly string[]): void {
  for (const [replica, { length }] of Map.groupBy(replicas.toSorted(), (name) => name)) {
    console.log(`  ${replica}  ${'#'.repeat(length)} ${length}`);
  }
}
