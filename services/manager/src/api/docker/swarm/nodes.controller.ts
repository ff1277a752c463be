import { Controller, Delete, Get, Param, Post } from '@nestjs/common';
import type { Node, NodeRole, RootCa } from '@skep/contracts';
import {
  DockerError,
  formatNode,
  NODE_FILTERS,
  nodeFilter,
  outOfSequence,
  parseNodeUpdate,
  parseVersion,
  rootOfNode,
} from '@skep/docker-api';
import { deepEqual, describeProblems, validateNodeSpec } from '@skep/objects';
import { filterInSlices, listNodes } from '../../engine-operations/lists.ts';
import { Call, DockerCall } from '../docker-call.ts';
import { about, hasCode } from './errors.ts';
import { issuerOf } from './issuers.ts';
import { ListWriter } from './list-writer.ts';

/** A change of role also changes the node's version, and a leader hands over before it is demoted. */
const ATTEMPTS_MAX = 5;

@Controller('nodes')
export class NodesController {
  private readonly writer = new ListWriter<Node>();

  @Get()
  async list(@Call() call: DockerCall): Promise<void> {
    const matches = nodeFilter(call.filters(NODE_FILTERS));
    const nodes = await listNodes(call);
    const rootCa = await this.rootCa(call);
    await this.writer.reply(
      call,
      await filterInSlices(nodes, matches),
      (node) => formatNode(node, rootOfNode(node, rootCa), issuerOf),
      (node) => rootOfNode(node, rootCa),
    );
  }

  @Get(':reference')
  async inspect(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const node = await this.get(call, reference);
    call.reply(200, formatNode(node, rootOfNode(node, await this.rootCa(call)), issuerOf));
  }

  @Post(':reference/update')
  async update(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const versionIndex = parseVersion('node', call.query.get('version'));
    const body = await call.json();
    const node = await this.get(call, reference);
    const { value: spec, warnings } = parseNodeUpdate(body, node);
    if (node.meta.versionIndex !== versionIndex) throw outOfSequence();
    const { Control } = call.api;
    const request = { nodeId: node.id, versionIndex, spec };
    if (spec.role === node.spec.role) await about('node', reference, Control.updateNode(request, call.context));
    else {
      // These are two writes, and a request that is refused must change nothing.
      const problems = validateNodeSpec(spec);
      if (problems.length > 0) throw new DockerError(400, describeProblems(problems));
      await about('node', reference, this.changeRole(call, node.id, spec.role));
      const update = async (): Promise<void> => {
        const { meta } = await this.get(call, node.id);
        await Control.updateNode({ ...request, versionIndex: meta.versionIndex }, call.context);
      };
      if (!deepEqual(spec, { ...node.spec, role: spec.role })) await about('node', reference, retried(update));
    }
    call.warn(warnings);
    call.reply(200);
  }

  @Delete(':reference')
  async remove(@Call() call: DockerCall, @Param('reference') reference: string): Promise<void> {
    const force = call.flag('force');
    try {
      const removed = await about('node', reference, call.api.Control.removeNode({ reference, force }, call.context));
      const losses = removed.imageLosses?.items.map(({ message }) => message) ?? [];
      call.warn([...(removed.warnings?.items ?? []), ...losses]);
    } catch (error) {
      if (force || !hasCode(error, 'failed-precondition')) throw error;
      const { id, manager, status } = await this.get(call, reference);
      if (manager !== undefined) {
        const remedy = 'It must be demoted to worker before removal';
        throw new DockerError(400, `node ${id} is a cluster manager and is a member of the raft cluster. ${remedy}`);
      }
      throw status.state === 'down' ? error : new DockerError(400, `node ${id} is not down and can't be removed`);
    }
    call.reply(200);
  }

  private async get(call: DockerCall, reference: string): Promise<Node> {
    return (await about('node', reference, call.api.Control.getNode({ reference }, call.context))).node;
  }

  private async rootCa(call: DockerCall): Promise<RootCa> {
    return (await call.api.Control.getCluster({ stale: true }, call.context)).cluster.rootCa;
  }

  private changeRole(call: DockerCall, reference: string, role: NodeRole): Promise<unknown> {
    const { Control } = call.api;
    return retried(() => Control[role === 'manager' ? 'promoteNode' : 'demoteNode']({ reference }, call.context));
  }
}

async function retried<T>(work: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await work();
    } catch (error) {
      if (!hasCode(error, 'aborted') || attempt === ATTEMPTS_MAX) throw error;
    }
  }
}
