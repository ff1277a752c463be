import type { DiagnoseNetworkResponse } from '@skep/contracts';
import { escapeLine } from '../../cli/escape.ts';
import { renderTable } from '../formatting/table.ts';

/** Ways listed in full. Beyond that only those that do not work are, and findings name them anyway. */
const PATHS_LISTED_MAX = 40;

const MILLISECOND_US = 1_000;

const SYSTEM_COLUMNS = ['NODE', 'ENGINE', 'NFT', 'KERNEL', 'DISK USED', 'CERTIFICATE EXPIRES'];

/** A human-readable description of a diagnosis. */
export function describeDiagnosis({ nodes, paths, findings }: DiagnoseNetworkResponse): string {
  const names = new Map(nodes.map((node) => [node.nodeId, node.hostname || node.nodeId]));
  const nameOf = (nodeId: string): string => names.get(nodeId) ?? nodeId;
  const nodeRows = nodes.map((node) => [
    nameOf(node.nodeId),
    node.address,
    node.answered ? 'yes' : 'no',
    node.answered ? `${node.clockAheadMs} ms` : '-',
    node.answered ? String(node.underlayMtuBytes) : '-',
    !node.answered ? '-' : node.rulesDigest === node.wantedRulesDigest ? node.rulesDigest : 'mismatch',
  ]);
  const systemRows = nodes.flatMap(({ nodeId, system }) => {
    if (system === undefined) return [];
    const { engineVersion, nftVersion, kernelRelease, diskUsedPercent, certificateExpiresAtMs } = system;
    const expiry = new Date(certificateExpiresAtMs).toISOString().slice(0, 10);
    return [[nameOf(nodeId), engineVersion || '-', nftVersion || '-', kernelRelease, `${diskUsedPercent}%`, expiry]];
  });
  const isWell = (path: (typeof paths)[number]): boolean => path.smallPackets && path.largePackets && path.tcp;
  const listed = paths.length <= PATHS_LISTED_MAX ? paths : paths.filter((path) => !isWell(path));
  const word = (isOk: boolean): string => (isOk ? 'ok' : 'LOST');
  const pathRows = listed.map((path) => [
    nameOf(path.fromNodeId),
    nameOf(path.toNodeId),
    word(path.smallPackets),
    word(path.largePackets),
    word(path.tcp),
    path.roundTripUs === 0 ? '-' : `${(path.roundTripUs / MILLISECOND_US).toFixed(2)} ms`,
    ...(path.handshakeAgeMs === undefined ? [] : [describeHandshake(path.handshakeAgeMs)]),
  ]);
  const hasHandshakes = paths.some(({ handshakeAgeMs }) => handshakeAgeMs !== undefined);
  const pathColumns = ['FROM', 'TO', 'SMALL', 'FULL', 'TCP', 'RTT', ...(hasHandshakes ? ['HANDSHAKE'] : [])];
  const found = findings.map(
    ({ severity, code, message, remedy }) =>
      `${severity}: ${escapeLine(message)} [${code}]\n  → ${escapeLine(remedy)}\n`,
  );
  return [
    ...(systemRows.length === 0 ? [] : [renderTable(SYSTEM_COLUMNS, systemRows)]),
    ...describeMissingPrograms(nodes),
    renderTable(['NODE', 'ADDRESS', 'ANSWERED', 'CLOCK', 'MTU', 'RULES'], nodeRows),
    ...(pathRows.length === 0 ? [] : [renderTable(pathColumns, pathRows)]),
    found.length === 0 ? 'No problems found.\n' : found.join(''),
  ].join('\n');
}

function describeHandshake(ageMs: number): string {
  return ageMs < 0 ? 'NONE' : `${Math.round(ageMs / 1_000)} s ago`;
}

function describeMissingPrograms(nodes: DiagnoseNetworkResponse['nodes']): readonly string[] {
  const missing = nodes.flatMap(({ nodeId, hostname, optionalPrograms }) =>
    (optionalPrograms?.missing ?? []).map((program) => ({ program, node: hostname || nodeId })),
  );
  const rows = [...Map.groupBy(missing, ({ program }) => program)].map(([program, places]) => [
    program,
    places.map(({ node }) => node).join(', '),
  ]);
  return rows.length === 0 ? [] : [renderTable(['OPTIONAL PROGRAM', 'MISSING ON'], rows)];
}
