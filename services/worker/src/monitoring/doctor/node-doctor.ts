import type { NetworkProbeReport, ProbeNetwork } from '@skep/contracts';
import { findBuildFirewall } from '../health/build-firewall.ts';
import { BoundedChecks, reportLimitMs } from '../../network/doctor/bounded-checks.ts';
import type { NetworkDoctor } from '../../network/doctor/network-doctor.ts';
import { findOptionalPrograms } from './optional-programs.ts';
import { readSystemFacts, type SystemFactsDependencies } from './system-facts.ts';
import { summariseSystem, systemFindings } from './system-findings.ts';

/** The system checks start many programs. They wait, so that the probes of all nodes begin at the same time. */
const SYSTEM_CHECKS_DELAY_MS = 500;

/** This node's report for `swarmctl doctor`: its network, and its system when the request asks for that. */
export async function diagnoseNode(
  dependencies: SystemFactsDependencies & { readonly network: Pick<NetworkDoctor, 'probe'> },
  request: ProbeNetwork,
  signal: AbortSignal,
): Promise<NetworkProbeReport> {
  const { network, clock } = dependencies;
  if (request.systemChecks !== true) return await network.probe(request, signal);
  const heardAtMs = Math.round(clock.wallTimeMs());
  const checks = new BoundedChecks(clock, reportLimitMs(request), signal);
  const [report, facts, optionalPrograms, firewall] = await Promise.all([
    network.probe(request, signal),
    clock.sleep(SYSTEM_CHECKS_DELAY_MS, signal).then(() => readSystemFacts(dependencies, checks)),
    clock.sleep(SYSTEM_CHECKS_DELAY_MS, signal).then(() => findOptionalPrograms(dependencies.commands, checks)),
    clock
      .sleep(SYSTEM_CHECKS_DELAY_MS, signal)
      .then(() => checks.run('the firewall', (within) => findBuildFirewall(dependencies.commands, within))),
  ]);
  return {
    ...report,
    heardAtMs,
    answeredAtMs: Math.round(clock.wallTimeMs()),
    findings: [...systemFindings(facts), ...report.findings, ...(firewall ? [firewall] : []), ...checks.findings],
    system: summariseSystem(facts),
    optionalPrograms,
  };
}
