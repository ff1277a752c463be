import { compareText } from '@skep/base';
import type { RoutedPort, Task } from '@skep/contracts';
import { allocateMeshPorts, routedPortKey, type WantedPort } from './mesh-ports.ts';

const NO_PORTS: readonly RoutedPort[] = [];

export interface PlacedPort {
  readonly nodeId: string;
  readonly port: WantedPort;
}

/** The routed ports of every node. A port keeps its mesh port for as long as it is wanted. */
export class RoutedPorts {
  private readonly byService = new Map<string, readonly PlacedPort[]>();
  private readonly byNode = new Map<string, Map<string, RoutedPort>>();
  private readonly lists = new Map<string, readonly RoutedPort[]>();

  /** The services that have ports. */
  get serviceIds(): Pick<ReadonlyMap<string, unknown>, 'has' | 'keys'> {
    return this.byService;
  }

  /** The same list for as long as it is unchanged. */
  ofNode(nodeId: string): readonly RoutedPort[] {
    return this.lists.get(nodeId) ?? NO_PORTS;
  }

  find({ id: taskId, nodeId }: Task, port: number): RoutedPort | undefined {
    return this.byNode.get(nodeId)?.get(routedPortKey({ taskId, port }));
  }

  /** Replaces the ports of some services. Returns the nodes whose ports have changed. */
  replace(wantedByService: ReadonlyMap<string, readonly PlacedPort[]>): ReadonlySet<string> {
    const changed = new Set<string>();
    for (const [serviceId, wanted] of wantedByService) {
      const keys = new Set(wanted.map(({ port }) => routedPortKey(port)));
      for (const { nodeId, port } of this.byService.get(serviceId) ?? []) {
        const key = routedPortKey(port);
        if (!keys.has(key) && this.byNode.get(nodeId)?.delete(key) === true) changed.add(nodeId);
      }
      if (wanted.length === 0) this.byService.delete(serviceId);
      else this.byService.set(serviceId, wanted);
    }
    const isNew = ({ nodeId, port }: PlacedPort): boolean => this.byNode.get(nodeId)?.has(routedPortKey(port)) !== true;
    const added = [...wantedByService.values()].flat().filter(isNew);
    for (const [nodeId, placed] of Map.groupBy(added, (one) => one.nodeId)) {
      const ports = this.byNode.get(nodeId) ?? new Map<string, RoutedPort>();
      const wanted = placed.map(({ port }) => port);
      for (const port of allocateMeshPorts(wanted, ports.values())) ports.set(routedPortKey(port), port);
      this.byNode.set(nodeId, ports);
      changed.add(nodeId);
    }
    for (const nodeId of changed) this.rebuildList(nodeId);
    return changed;
  }

  private rebuildList(nodeId: string): void {
    const entries = [...(this.byNode.get(nodeId) ?? [])].sort(([a], [b]) => compareText(a, b));
    const list = entries.map(([, port]) => port);
    this.lists.set(nodeId, list);
    if (list.length > 0) return;
    this.lists.delete(nodeId);
    this.byNode.delete(nodeId);
  }
}
