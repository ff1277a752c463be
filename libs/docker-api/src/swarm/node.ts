import type { Node, NodeDescription, NodeSpec } from '@skep/contracts';
import { type Filters, matchesLabels } from '../query.ts';
import {
  invalid,
  omitEmpty,
  type Parsed,
  Reading,
  readBody,
  struct,
  text,
  textMap,
  unsupported,
  word,
} from './go-json.ts';
import { checkFilterValues, formatMeta, matchesAny, matchesCommon } from './meta.ts';
import { formatResources } from './task-spec.ts';
import { formatTlsInfo, type IssuerOf } from './tls-info.ts';

export const NODE_FILTERS = ['id', 'label', 'membership', 'name', 'node.label', 'role'];

/** Swarm reports a node's architecture as uname does. */
const MACHINE_NAMES = new Map([
  ['amd64', 'x86_64'],
  ['arm64', 'aarch64'],
]);

export function formatNode(node: Node, trustRoot: string, issuerOf?: IssuerOf): object {
  const { spec, description, status, manager } = node;
  return {
    ...formatMeta(node),
    Spec: { Labels: spec.labels, Role: spec.role, Availability: spec.availability },
    Description: { ...formatDescription(description), TLSInfo: formatTlsInfo(trustRoot, issuerOf) },
    Status: {
      State: status.state,
      Message: omitEmpty(status.message),
      // A manager without a worker has no address but that of Raft.
      Addr: status.address || manager?.address.replace(/:\d+$/, ''),
    },
    ManagerStatus: manager && {
      Leader: omitEmpty(manager.leader),
      Reachability: manager.reachability ?? 'unknown',
      Addr: manager.address,
    },
  };
}

function formatDescription(description: NodeDescription | undefined): object {
  if (description === undefined) return { Platform: {}, Resources: {}, Engine: {} };
  const { platform, engine } = description;
  const plugins = { Log: engine.plugins?.log, Network: engine.plugins?.network, Volume: engine.plugins?.volume };
  return {
    Hostname: description.hostname,
    Platform: { Architecture: MACHINE_NAMES.get(platform.architecture) ?? platform.architecture, OS: platform.os },
    Resources: formatResources({ ...description.resources, pids: 0 }),
    Engine: {
      EngineVersion: engine.version,
      Labels: omitEmpty(engine.labels),
      Plugins: Object.entries(plugins).flatMap(([Type, names = []]) => names.map((Name) => ({ Type, Name }))),
    },
  };
}

const NODE_SPEC = struct({
  Name: text,
  Labels: textMap,
  Role: word('worker', 'manager'),
  Availability: word('active', 'pause', 'drain'),
});

/** The body of POST /nodes/{id}/update, with the settings that only Skep has kept. */
export function parseNodeUpdate(body: unknown, { spec, description }: Node): Parsed<NodeSpec> {
  const reading = new Reading();
  const { Name, Labels: labels, Role: role, Availability: availability } = readBody(NODE_SPEC, body, reading);
  if (role === undefined) throw invalid('Role', 'worker or manager');
  if (availability === undefined) throw invalid('Availability', 'active, pause or drain');
  if (Name !== '' && Name !== description?.hostname) throw unsupported('Name', "a node's name is its host name");
  const { drainDeadlineMs: _, ...undrained } = spec;
  const kept = availability === spec.availability ? spec : undrained;
  return { value: { ...kept, labels, role, availability }, warnings: reading.warnings };
}

/** `label` means the engine's labels, and `node.label` the node's. Throws DockerError for a bad value. */
export function nodeFilter(filters: Filters): (node: Node) => boolean {
  checkFilterValues(filters, 'role', ['worker', 'manager']);
  checkFilterValues(filters, 'membership', ['accepted', 'pending']);
  return ({ id, spec, description }) =>
    matchesCommon(filters, id, { name: description?.hostname ?? '', labels: description?.engine.labels ?? {} }) &&
    matchesLabels(spec.labels, filters.get('node.label')) &&
    matchesAny(filters, 'role', (role) => role === spec.role) &&
    matchesAny(filters, 'membership', (membership) => membership === 'accepted');
}
