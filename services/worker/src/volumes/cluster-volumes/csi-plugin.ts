import { RpcChannel } from '@skep/adapter-grpc';
import type {
  CsiControllerMethods,
  CsiIdentityMethods,
  CsiNodeMethods,
  CsiRpcCapability,
  CsiVolumeCapability,
  NodeVolume,
  PluginVolume,
  VolumePlugin,
  VolumeSpec,
} from '@skep/contracts';
import type { RpcClient } from '@skep/ports';

/** Short, because every plugin is asked each time the node refreshes its description. */
const IDENTIFY_DEADLINE_MS = 2_000;
/** As long as Docker Swarm gives a plugin for one call. */
const CALL_DEADLINE_MS = 15_000;

// Capabilities, by their numbers in the interface.
const HAS_CONTROLLER = 1;
const HAS_TOPOLOGY = 2;
const CREATES_VOLUMES = 1;
const ATTACHES_VOLUMES = 2;
const STAGES_VOLUMES = 1;

/** Base64 values, keyed by the names that the plugin expects. */
type Secrets = NodeVolume['secrets'];

interface Capabilities {
  readonly hasTopology: boolean;
  readonly creates: boolean;
  readonly attaches: boolean;
  readonly stages: boolean;
}

/** Where a volume is mounted on the node. */
export interface MountPaths {
  /** An existing directory for the plugin's own use. */
  readonly staging: string;
  /** The directory or block device that tasks mount. The plugin creates it, and its parent must exist. */
  readonly target: string;
}

/** One CSI plugin, over its unix socket. Every call may be repeated; all reject with an RpcError. */
export class CsiPlugin {
  readonly description: VolumePlugin;
  private readonly channel: RpcChannel;
  private readonly controller: RpcClient<CsiControllerMethods>;
  private readonly node: RpcClient<CsiNodeMethods>;
  private readonly can: Capabilities;

  private constructor(channel: RpcChannel, description: VolumePlugin, can: Capabilities) {
    this.channel = channel;
    this.description = description;
    this.can = can;
    this.controller = channel.client<CsiControllerMethods>('CsiController');
    this.node = channel.client<CsiNodeMethods>('CsiNode');
  }

  /** Connects to the plugin on a socket, and reads its name and capabilities. The caller must close it. */
  static async identify(socketPath: string, signal: AbortSignal): Promise<CsiPlugin> {
    const channel = new RpcChannel({ address: `unix://${socketPath}`, keepConnected: false, pipelined: false });
    const options = { deadlineMs: IDENTIFY_DEADLINE_MS, signal };
    try {
      const identity = channel.client<CsiIdentityMethods>('CsiIdentity');
      const node = channel.client<CsiNodeMethods>('CsiNode');
      const [{ name }, plugin, info, nodeCan] = await Promise.all([
        identity.getPluginInfo({}, options),
        identity.getPluginCapabilities({}, options),
        node.nodeGetInfo({}, options),
        node.nodeGetCapabilities({}, options),
      ]);
      const services = new Set(plugin.capabilities.map(({ service }) => service?.type));
      const isController = services.has(HAS_CONTROLLER);
      const controller = channel.client<CsiControllerMethods>('CsiController');
      const controllerCan = isController
        ? await controller.controllerGetCapabilities({}, options)
        : { capabilities: [] };
      const { nodeId: pluginNodeId, accessibleTopology: topology, maxVolumesPerNode: volumesMax } = info;
      return new CsiPlugin(
        channel,
        {
          name,
          pluginNodeId,
          isController,
          ...(topology === undefined ? {} : { topology }),
          ...(volumesMax > 0 ? { volumesMax } : {}),
        },
        {
          hasTopology: services.has(HAS_TOPOLOGY),
          creates: has(controllerCan.capabilities, CREATES_VOLUMES),
          attaches: has(controllerCan.capabilities, ATTACHES_VOLUMES),
          stages: has(nodeCan.capabilities, STAGES_VOLUMES),
        },
      );
    } catch (error) {
      channel.close();
      throw error;
    }
  }

  close(): void {
    this.channel.close();
  }

  /** Creates a volume. Repeating the call with the same `name` returns the same volume. */
  async create(name: string, spec: VolumeSpec, secrets: Secrets, signal: AbortSignal): Promise<PluginVolume> {
    const { requiredBytes, limitBytes, requiredTopologies: requisite, preferredTopologies: preferred } = spec;
    if (!this.can.creates) throw new Error(`the plugin ${this.description.name} cannot create volumes`);
    const request = {
      name,
      volumeCapabilities: [capabilityOf(spec)],
      parameters: spec.driverOptions,
      secrets: textsOf(secrets),
      ...(requiredBytes + limitBytes === 0 ? {} : { capacityRange: { requiredBytes, limitBytes } }),
      ...(this.can.hasTopology && requisite.length + preferred.length > 0
        ? { accessibilityRequirements: { requisite, preferred } }
        : {}),
    };
    const { volume } = await this.controller.createVolume(request, { deadlineMs: CALL_DEADLINE_MS, signal });
    return {
      handle: volume.volumeId,
      capacityBytes: volume.capacityBytes,
      context: volume.volumeContext,
      accessibleTopologies: volume.accessibleTopology,
    };
  }

  async delete({ handle: volumeId }: PluginVolume, secrets: Secrets, signal: AbortSignal): Promise<void> {
    const request = { volumeId, secrets: textsOf(secrets) };
    await this.controller.deleteVolume(request, { deadlineMs: CALL_DEADLINE_MS, signal });
  }

  /** Attaches the volume to a node. Returns the context that the plugin on that node needs to mount it. */
  async attach(
    { spec, pluginVolume, secrets }: Pick<NodeVolume, 'spec' | 'pluginVolume' | 'secrets'>,
    nodeId: string,
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, string>>> {
    if (!this.can.attaches) return {};
    const request = {
      volumeId: pluginVolume.handle,
      nodeId,
      volumeCapability: capabilityOf(spec),
      readonly: false,
      secrets: textsOf(secrets),
      volumeContext: pluginVolume.context,
    };
    const options = { deadlineMs: CALL_DEADLINE_MS, signal };
    return (await this.controller.controllerPublishVolume(request, options)).publishContext;
  }

  async detach(
    { pluginVolume, secrets }: Pick<NodeVolume, 'pluginVolume' | 'secrets'>,
    nodeId: string,
    signal: AbortSignal,
  ): Promise<void> {
    if (!this.can.attaches) return;
    const request = { volumeId: pluginVolume.handle, nodeId, secrets: textsOf(secrets) };
    await this.controller.controllerUnpublishVolume(request, { deadlineMs: CALL_DEADLINE_MS, signal });
  }

  async mount(volume: NodeVolume, { staging, target }: MountPaths, signal: AbortSignal): Promise<void> {
    const { spec, pluginVolume, attachmentContext: publishContext } = volume;
    const options = { deadlineMs: CALL_DEADLINE_MS, signal };
    const request = {
      volumeId: pluginVolume.handle,
      publishContext,
      stagingTargetPath: this.can.stages ? staging : '',
      volumeCapability: capabilityOf(spec),
      secrets: textsOf(volume.secrets),
      volumeContext: pluginVolume.context,
    };
    if (this.can.stages) await this.node.nodeStageVolume(request, options);
    const readonly = spec.sharing === 'readonly';
    await this.node.nodePublishVolume({ ...request, targetPath: target, readonly }, options);
  }

  async unmount(volumeId: string, { staging, target }: MountPaths, signal: AbortSignal): Promise<void> {
    const options = { deadlineMs: CALL_DEADLINE_MS, signal };
    await this.node.nodeUnpublishVolume({ volumeId, targetPath: target }, options);
    if (this.can.stages) await this.node.nodeUnstageVolume({ volumeId, stagingTargetPath: staging }, options);
  }
}

function textsOf(secrets: Secrets): Readonly<Record<string, string>> {
  return Object.fromEntries(
    Object.entries(secrets).map(([key, data]) => [key, Buffer.from(data, 'base64').toString()]),
  );
}

function has(capabilities: readonly CsiRpcCapability[], type: number): boolean {
  return capabilities.some(({ rpc }) => rpc?.type === type);
}

/** How the volume is used, in the words of the interface. */
function capabilityOf({ scope, sharing, access }: VolumeSpec): CsiVolumeCapability {
  const accessMode = { mode: MODES[scope][sharing] };
  return access === 'block' ? { block: {}, accessMode } : { mount: { fsType: '', mountFlags: [] }, accessMode };
}

/** See CsiAccessMode. */
const MODES = {
  single: { none: 1, readonly: 2, onewriter: 1, all: 1 },
  multi: { none: 4, readonly: 3, onewriter: 4, all: 5 },
} as const;
