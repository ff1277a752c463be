import type { Node } from '@skep/contracts';

/** On a Swarm service: how far its import has come, as JSON. Any manager can therefore continue or undo the import. */
const RECORD_LABEL = 'com.skep.import';
/** On a Swarm service: the constraints that an undo added, separated by spaces. */
const UNDO_LABEL = 'com.skep.import.constraints';
export const SERVICE_ID_LABEL = 'com.docker.swarm.service.id';

type Labels = Readonly<Record<string, string>>;

interface SwarmMount {
  readonly Type?: string;
  readonly Source?: string;
  readonly Target: string;
}

/** The fields that an import reads or changes. All others are passed on as they are. */
export interface SwarmServiceSpec {
  readonly Name: string;
  readonly Labels?: Labels | null;
  readonly Mode: {
    readonly Replicated?: { readonly Replicas?: number };
    readonly Global?: object;
    readonly ReplicatedJob?: object;
    readonly GlobalJob?: object;
  };
  readonly TaskTemplate: {
    readonly ContainerSpec?: { readonly Mounts?: readonly SwarmMount[] };
    readonly Placement?: { readonly Constraints?: readonly string[] };
    readonly RestartPolicy?: { readonly Condition?: string };
  };
}

export interface SwarmService {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: SwarmServiceSpec;
  readonly Endpoint?: {
    readonly Ports?: readonly {
      readonly Protocol: string;
      readonly TargetPort: number;
      readonly PublishedPort?: number;
    }[];
  };
  readonly UpdateStatus?: { readonly State?: string };
}

export interface SwarmTask {
  readonly ServiceID: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly DesiredState: string;
  readonly Status: { readonly State: string; readonly ContainerStatus?: { readonly ContainerID?: string } };
}

export interface SwarmNode {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly Spec: {
    readonly Role: string;
    readonly Availability: 'active' | 'pause' | 'drain';
    readonly Labels?: Labels;
  };
  readonly Description: { readonly Hostname: string };
  readonly Status: { readonly State: string };
  readonly ManagerStatus?: object;
}

export interface SwarmNetwork {
  readonly Id: string;
  readonly Name: string;
  readonly Scope: string;
  readonly Driver: string;
  readonly Ingress?: boolean;
  readonly Internal: boolean;
  readonly Attachable: boolean;
  readonly EnableIPv6: boolean;
  readonly IPAM: { readonly Config?: readonly { readonly Subnet?: string }[] | null };
  readonly Options?: Labels | null;
  readonly Labels?: Labels | null;
}

/** A secret or a config. */
interface SwarmFile {
  readonly ID: string;
  readonly Spec: { readonly Name: string };
}

export interface EngineContainer {
  readonly Id: string;
  readonly Names: readonly string[];
  readonly ImageID: string;
  readonly State: string;
  readonly Labels: Labels | null;
  readonly Mounts: readonly { readonly Type: string; readonly Name?: string; readonly Destination: string }[] | null;
  readonly NetworkSettings?: { readonly Networks?: Readonly<Record<string, unknown>> | null };
}

/** A machine that is in both clusters. */
export interface Machine {
  readonly node: Node;
  readonly swarmNodeId: string;
  readonly containers: readonly EngineContainer[];
  readonly volumes: readonly string[];
}

export interface SwarmState {
  readonly machines: readonly Machine[];
  readonly nodes: readonly SwarmNode[];
  readonly services: readonly SwarmService[];
  readonly tasks: readonly SwarmTask[];
  readonly networks: readonly SwarmNetwork[];
  readonly secrets: readonly SwarmFile[];
  readonly configs: readonly SwarmFile[];
}

/** An anonymous volume, and the named volume that gets its data. */
export interface SavedVolume {
  readonly source: string;
  readonly name: string;
  readonly target: string;
  readonly nodeId: string;
  /** An image that the node has, for containers that mount the two volumes. */
  readonly imageId: string;
}

/** What a service had in Swarm. Node IDs are Skep's. */
export interface Footprint {
  /** Absent for a global service. */
  readonly replicas?: number;
  readonly isServing: boolean;
  readonly nodeIds: readonly string[];
  readonly volumes: readonly { readonly name: string; readonly target: string; readonly nodeId: string }[];
  readonly saved: readonly SavedVolume[];
}

/**
 * - `begun`: Swarm still runs the service, and the service of that name in Skep belongs to the import.
 * - `stopped`: Swarm was told to stop it.
 * - `saved`: its containers have exited, and its anonymous volumes are copied.
 * - `moved`: Skep runs it.
 * - `returning`: an undo has begun, and `nodeIds` says where the data is now.
 */
type Phase = 'begun' | 'stopped' | 'saved' | 'moved' | 'returning';

export interface ImportRecord extends Footprint {
  readonly phase: Phase;
}

/** No node meets it. A global service cannot be scaled to zero. */
const STOP_CONSTRAINT = 'node.id==stopped-by-skep-import';

export function recordOf({ Spec }: SwarmService): ImportRecord | undefined {
  const text = Spec.Labels?.[RECORD_LABEL];
  return text === undefined ? undefined : (JSON.parse(text) as ImportRecord);
}

/** The spec with this record, and stopped unless the import has only begun. */
export function withRecord(given: SwarmServiceSpec, record: ImportRecord): SwarmServiceSpec {
  const original = withoutRecord(given, record);
  const spec = { ...original, Labels: { ...original.Labels, [RECORD_LABEL]: JSON.stringify(record) } };
  if (record.phase === 'begun') return spec;
  if (spec.Mode.Replicated !== undefined) return { ...spec, Mode: { Replicated: { Replicas: 0 } } };
  return withConstraints(spec, [...constraintsOf(spec), STOP_CONSTRAINT]);
}

/** The spec as it was before the import. */
export function withoutRecord(given: SwarmServiceSpec, { replicas }: Footprint): SwarmServiceSpec {
  const { [RECORD_LABEL]: _, ...labels } = given.Labels ?? {};
  const spec = { ...given, Labels: labels };
  if (replicas !== undefined) return { ...spec, Mode: { Replicated: { Replicas: replicas } } };
  const kept = constraintsOf(spec).filter((constraint) => constraint !== STOP_CONSTRAINT);
  return kept.length === constraintsOf(spec).length ? spec : withConstraints(spec, kept);
}

export function constraintsOf({ TaskTemplate }: SwarmServiceSpec): readonly string[] {
  return TaskTemplate.Placement?.Constraints ?? [];
}

export function withConstraints(spec: SwarmServiceSpec, constraints: readonly string[]): SwarmServiceSpec {
  const placement = { ...spec.TaskTemplate.Placement, Constraints: constraints };
  return { ...spec, TaskTemplate: { ...spec.TaskTemplate, Placement: placement } };
}

/** The spec with `added` in the place of the constraints that an earlier undo added. */
export function withUndoConstraints(given: SwarmServiceSpec, added: readonly string[]): SwarmServiceSpec {
  const { [UNDO_LABEL]: earlier, ...labels } = given.Labels ?? {};
  if (earlier === undefined && added.length === 0) return given;
  const own = constraintsOf(given).filter((constraint) => !earlier?.split(' ').includes(constraint));
  const missing = added.filter((constraint) => !own.includes(constraint));
  const Labels = { ...labels, ...(missing.length > 0 && { [UNDO_LABEL]: missing.join(' ') }) };
  return withConstraints({ ...given, Labels }, [...own, ...missing]);
}

/** Whether the task runs, or is yet to. */
export function isLive({ DesiredState, Status }: SwarmTask): boolean {
  const hasEnded = ['complete', 'shutdown', 'failed', 'rejected', 'orphaned', 'remove'].includes(Status.State);
  return !hasEnded && ['ready', 'running', 'complete'].includes(DesiredState);
}

export function isRunning({ State }: EngineContainer): boolean {
  return ['running', 'paused', 'restarting'].includes(State);
}
