import type { DiagnoseNetworkResponse, NetworkFinding } from '@skep/contracts';
import { HAPROXY_REMEDY } from '@skep/objects';

/** The first version that reads repositories of format 2. */
const RESTIC_VERSION_MIN = '0.14.0';

/** Adds a finding for each optional program that a node lacks and the cluster has a use for. */
export function withProgramFindings(
  diagnosis: DiagnoseNetworkResponse,
  hasBackups: boolean,
  proxyNodeIds: ReadonlySet<string>,
): DiagnoseNetworkResponse {
  const uses = new Map([['rsync', 'moved to or from it']]);
  if (hasBackups) uses.set('restic', 'backed up or restored there');
  const findings = diagnosis.nodes.flatMap(({ nodeId, hostname, optionalPrograms }) => {
    const finding = (severity: NetworkFinding['severity'], problem: string, remedy: string): NetworkFinding => ({
      code: 'optional-tool-missing',
      severity,
      nodeId,
      peerNodeId: '',
      message: `Node ${hostname || nodeId}: ${problem}.`,
      remedy,
    });
    const found = (optionalPrograms?.missing ?? [])
      .filter((name) => uses.has(name))
      .map((name) => {
        const problem = `${name} is not installed, so volumes cannot be ${uses.get(name)}`;
        return finding('warning', problem, `Install the package ${name}.`);
      });
    const restic = optionalPrograms?.resticVersion ?? RESTIC_VERSION_MIN;
    if (hasBackups && restic.localeCompare(RESTIC_VERSION_MIN, 'en', { numeric: true }) < 0) {
      const problem = `restic ${restic} cannot read a repository that a newer restic has created`;
      found.push(finding('warning', problem, `Install restic ${RESTIC_VERSION_MIN} or newer.`));
    }
    const haproxyProblem = proxyNodeIds.has(nodeId) ? optionalPrograms?.haproxyProblem : undefined;
    if (haproxyProblem === undefined) return found;
    return [...found, finding('error', `${haproxyProblem}, so the node serves no routes`, HAPROXY_REMEDY)];
  });
  return { ...diagnosis, findings: [...diagnosis.findings, ...findings] };
}
