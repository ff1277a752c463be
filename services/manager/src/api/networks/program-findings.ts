import type { DiagnoseNetworkResponse, NetworkFinding } from '@skep/contracts';

/** Adds a warning for each optional program that a node lacks and the cluster has a use for. */
export function withProgramFindings(diagnosis: DiagnoseNetworkResponse, hasBackups: boolean): DiagnoseNetworkResponse {
  const uses = new Map([['rsync', 'moved to or from it']]);
  if (hasBackups) uses.set('restic', 'backed up or restored there');
  const findings = diagnosis.nodes.flatMap(({ nodeId, hostname, optionalPrograms }) =>
    (optionalPrograms?.missing ?? [])
      .filter((name) => uses.has(name))
      .map(
        (name): NetworkFinding => ({
          code: 'optional-tool-missing',
          severity: 'warning',
          nodeId,
          peerNodeId: '',
          message: `Node ${hostname || nodeId}: ${name} is not installed, so volumes cannot be ${uses.get(name)}.`,
          remedy: `Install the package ${name}.`,
        }),
      ),
  );
  return { ...diagnosis, findings: [...diagnosis.findings, ...findings] };
}
