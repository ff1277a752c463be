import type { NetworkProbeReport, ProbeNetwork } from '@skep/contracts';
import { finding } from '../network/doctor/finding.ts';
import type { NetworkDoctor } from '../network/doctor/network-doctor.ts';
import { findOptionalPrograms, readSystemFacts, type SystemFactsDependencies } from './system-facts.ts';
import { summariseSystem, systemFindings } from './system-findings.ts';

/** This node's report for `swarmctl doctor`: its network, and its system when the request asks for that. */
export async function diagnoseNode(
  dependencies: SystemFactsDependencies & { readonly network: Pick<NetworkDoctor, 'probe'> },
  request: ProbeNetwork,
  signal: AbortSignal,
): Promise<NetworkProbeReport> {
  const { network, clock } = dependencies;
  if (request.systemChecks !== true) return await network.probe(request, signal);
  const heardAtMs = Math.round(clock.wallTimeMs());
  const [report, facts, optionalPrograms] = await Promise.all([
    // A missing program or kernel module is the likely cause, and must not go unreported for it.
    network.probe(request, signal).catch(failedReport),
    readSystemFacts(dependencies, signal),
    findOptionalPrograms(),
  ]);
  return {
    ...report,
    heardAtMs,
    answeredAtMs: Math.round(clock.wallTimeMs()),
    findings: [...systemFindings(facts), ...report.findings],
    system: summariseSystem(facts),
    optionalPrograms,
  };
}

function failedReport(error: unknown): Omit<NetworkProbeReport, 'heardAtMs' | 'answeredAtMs'> {
  const message = `Its network could not be checked: ${error instanceof Error ? error.message : String(error)}`;
  const findings = [
    finding('check-failed', 'error', message, "Fix the node's other findings, then run the check again."),
  ];
  return {
    paths: [],
    managers: [],
    findings,
    rulesDigest: '',
    wantedRulesDigest: '',
    underlayMtuBytes: 0,
    checksumErrors: 0,
  };
}
