import type { LinkHelper, NodeAnswer, NodeInquiry } from '@skep/contracts';
import { messageOf } from '@skep/base';
import { type CopyEnd, type CopyPass, type CopyResult, copyBetweenNodes, type NodeCopy } from '@skep/helper-containers';
import { Interruption } from '../operation-errors.ts';
import type { OperationRun } from '../operations/operation-run.ts';
import { stagingNameOf } from '../operations/staging.ts';

/** Enough for a handshake whose first packet is lost twice. */
const LINK_DEADLINE_MS = 5_000;
const KEY_BYTES = 32;

export type AskNode = (nodeId: string, inquiry: NodeInquiry, ms: number, signal: AbortSignal) => Promise<NodeAnswer>;

/** Copies a move's volumes to its staging volumes, from node to node if those can reach each other. */
export class MovePasses {
  private readonly ask: AskNode;
  /** The runs whose nodes could not be linked. Trying again would lengthen the stop of the service. */
  private readonly relayed = new WeakSet<OperationRun>();

  constructor(ask: AskNode) {
    this.ask = ask;
  }

  readonly run = (run: OperationRun, pass: CopyPass): Promise<CopyResult> => {
    const { operation } = run;
    const { volumes, sourceNodeId, targetNodeId } = operation;
    const endOf = (nodeId: string, names: readonly string[]): CopyEnd => ({
      nodeName: run.node(nodeId).name,
      volumes: names,
      start: (spec, options) => run.startHelper(nodeId, spec, options),
    });
    const staging = volumes.map((name) => stagingNameOf(operation, name));
    const canLink = [sourceNodeId, targetNodeId].every((id) => run.view.get('node', id)?.description?.linksHelpers);
    const copy: NodeCopy = {
      source: endOf(sourceNodeId, volumes),
      target: endOf(targetNodeId, staging),
      link: canLink && !this.relayed.has(run) ? this.link.bind(this, run) : undefined,
      onProgress: (doneBytes, totalBytes) => {
        run.reportActivity();
        if (pass.mode !== 'compare') run.report(doneBytes, totalBytes);
      },
    };
    return copyBetweenNodes(copy, pass);
  };

  /** Rejects if a node does not answer, which says nothing about the path between the two. */
  private async link(run: OperationRun, senderId: string, receiverId: string): Promise<boolean> {
    const { sourceNodeId, targetNodeId } = run.operation;
    const { random } = run.context;
    const shared = { linkId: random.objectId(), key: Buffer.from(random.bytes(KEY_BYTES)).toString('base64') };
    const ends: readonly (readonly [string, LinkHelper])[] = [
      [sourceNodeId, { ...shared, containerId: senderId }],
      [targetNodeId, { ...shared, containerId: receiverId, listenerNodeId: sourceNodeId }],
    ];
    for (const [nodeId, request] of ends) {
      const { error } = await this.askToLink(run, nodeId, request);
      if (error === '') continue;
      this.relayed.add(run);
      const reason = `node ${run.node(nodeId).name} could not connect to the other one (${error})`;
      await run.save({ notes: [`The data went through the leader, as ${reason}. Run "swarmctl doctor network".`] });
      return false;
    }
    return true;
  }

  private async askToLink(run: OperationRun, nodeId: string, request: LinkHelper): Promise<NodeAnswer> {
    try {
      return await this.ask(nodeId, { kind: 'link-helper', ...request }, LINK_DEADLINE_MS, run.signal);
    } catch (cause) {
      run.signal.throwIfAborted();
      throw new Interruption(`a node did not answer (${messageOf(cause)})`, { cause });
    }
  }
}
