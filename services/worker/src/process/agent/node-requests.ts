import type {
  FindImage,
  NetworkProbeReport,
  NodeAnswer,
  NodeQuestion,
  OpenTunnel,
  ProbeNetwork,
  ResolveImageResponse,
} from '@skep/contracts';
import { TASK_ID_LABEL } from '@skep/objects';
import type { ContainerEngine } from '@skep/ports';
import type { NodeRequestSink } from '../../cluster/session/session-ports.ts';
import type { NodeProxy } from '../../proxy/proxy-plan.ts';
import type { VolumeMounts } from '../../volumes/cluster-volumes/volume-mounts.ts';
import type { HelperLinks } from '../../volumes/local-volumes/helper-links.ts';

export interface NodeRequestHandlerDependencies {
  readonly engine: ContainerEngine;
  /** The engine's network for an attachable network; undefined when the node has none. */
  readonly networkName: (networkId: string) => string | undefined;
  /** Starts a rotation of the node's WireGuard key. Throws if that is not possible now. */
  readonly rotateKeys: () => void;
  readonly probe: (request: ProbeNetwork, signal: AbortSignal) => Promise<NetworkProbeReport>;
  readonly findImage: (request: FindImage, signal: AbortSignal) => Promise<ResolveImageResponse>;
  readonly openTunnel: (request: OpenTunnel, signal: AbortSignal) => Promise<void>;
  readonly links: Pick<HelperLinks, 'open'>;
  readonly volumes: Pick<VolumeMounts, 'execute'>;
  readonly proxy: Pick<NodeProxy, 'probe'>;
}

/** Handles the leader's requests to this node, other than assignments. */
export class NodeRequestHandler implements NodeRequestSink {
  private readonly parts: NodeRequestHandlerDependencies;

  constructor(parts: NodeRequestHandlerDependencies) {
    this.parts = parts;
  }

  async answer({ inquiry }: NodeQuestion, signal: AbortSignal): Promise<Omit<NodeAnswer, 'questionId'>> {
    const { engine } = this.parts;
    switch (inquiry.kind) {
      case 'connect-container': {
        const name = await this.mayJoin(inquiry, signal);
        await engine.connectContainer(name, inquiry.container, inquiry.aliases, signal);
        return { error: '' };
      }
      case 'disconnect-container': {
        const name = await this.mayJoin(inquiry, signal);
        await engine.disconnectContainer(name, inquiry.container, signal);
        return { error: '' };
      }
      case 'rotate-keys':
        this.parts.rotateKeys();
        return { error: '' };
      case 'probe-network':
        return { error: '', networkProbe: await this.parts.probe(inquiry, signal) };
      case 'find-image': {
        const foundImage = await this.parts.findImage(inquiry, signal);
        return foundImage.digest === '' ? { error: 'the engine reported no digest' } : { error: '', foundImage };
      }
      case 'open-tunnel':
        await this.parts.openTunnel(inquiry, signal);
        return { error: '' };
      case 'link-helper':
        await this.parts.links.open(inquiry, signal);
        return { error: '' };
      case 'volume-order':
        return { error: '', volumeOrder: await this.parts.volumes.execute(inquiry, signal) };
      case 'probe-routes':
        return { error: '', routeStatuses: { items: await this.parts.proxy.probe(inquiry.probes) } };
    }
  }

  /**
   * Returns the engine's name for the network. Throws if it or the container is missing, or the container is a task.
   */
  private async mayJoin(
    inquiry: { readonly networkId: string; readonly container: string },
    signal: AbortSignal,
  ): Promise<string> {
    const name = this.parts.networkName(inquiry.networkId);
    if (name === undefined) throw new Error('the network does not exist on this node yet; try again in a moment');
    const found = await this.parts.engine.inspectContainer(inquiry.container, signal);
    if (found === undefined) throw new Error(`there is no container "${inquiry.container}"`);
    if (found.labels[TASK_ID_LABEL] !== undefined) {
      throw new Error(`container "${inquiry.container}" is a task; connect its service instead`);
    }
    return name;
  }
}
