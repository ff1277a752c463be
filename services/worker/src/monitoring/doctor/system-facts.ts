import type { NodeCertificates, StateDirectory } from '@skep/adapter-state-dir';
import { validityOf } from '@skep/adapter-x509';
import { messageOf } from '@skep/base';
import { type Clock, type CommandRunner, type ContainerEngine, type DiskUsage, timeoutSignal } from '@skep/ports';
import type { BoundedChecks } from '../../network/doctor/bounded-checks.ts';
import { readMachineFacts } from './machine-facts.ts';
import type { SystemFacts } from './system-findings.ts';

const ENGINE_TIMEOUT_MS = 4_000;
const NO_ANSWER = 'it did not answer in time';

export interface SystemFactsDependencies {
  readonly engine: Pick<ContainerEngine, 'describe' | 'diskUsage'>;
  readonly state: Pick<StateDirectory, 'space'>;
  readonly certificates: () => NodeCertificates;
  readonly commands: CommandRunner;
  readonly clock: Clock;
}

/** Reads what a node has. Changes nothing on it. */
export async function readSystemFacts(
  dependencies: SystemFactsDependencies,
  checks: BoundedChecks,
): Promise<SystemFacts> {
  const { engine, state, commands, clock } = dependencies;
  const soon = (signal: AbortSignal): AbortSignal => AbortSignal.any([signal, timeoutSignal(ENGINE_TIMEOUT_MS)]);
  const [machine, described = NO_ANSWER, stateDisk = NO_ANSWER, imageDisk = NO_ANSWER] = await Promise.all([
    readMachineFacts(commands, checks),
    checks.run('the engine', (signal) =>
      engine.describe(soon(signal)).then((node) => ({ version: node.engine.version }), messageOf),
    ),
    checks.run("the state's disk", () => state.space().then(toDiskUsage, messageOf)),
    checks.run("the images' disk", (signal) => engine.diskUsage(soon(signal)).catch(messageOf)),
  ]);
  const { certificatePem, rootCertificatePem } = dependencies.certificates();
  return {
    ...machine,
    nowMs: clock.wallTimeMs(),
    engine: described,
    stateDisk,
    imageDisk,
    certificate: validityOf(certificatePem),
    rootCertificate: validityOf(rootCertificatePem),
  };
}

/** Leaves reserved blocks out of the total, as "df" and the Docker adapter do. */
function toDiskUsage({ usedBytes, availableBytes }: Awaited<ReturnType<StateDirectory['space']>>): DiskUsage {
  return { usedBytes, totalBytes: usedBytes + availableBytes };
}
