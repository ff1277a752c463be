import { Injectable } from '@nestjs/common';
import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';

const REMEMBERED_MAX = 10_000;

/** A container or an exec instance, and the engine that has it. */
export interface Located {
  readonly engine: NodeEngine;
  /** The full id. */
  readonly id: string;
}

/** Finds the node of a container or an exec instance. Neither ever moves, so full ids are remembered. */
@Injectable()
export class ContainerLocator {
  private readonly nodeIds = new Map<string, string>();

  constructor(private readonly backend: Backend) {}

  /** By full id, name or id prefix, in the engine's order of precedence. Throws DockerError. */
  async container(reference: string, { signal }: Pick<DockerCall, 'signal'>): Promise<Located> {
    const known = this.recall(reference);
    if (known !== undefined) return known;
    const path = `/containers/${encodeURIComponent(reference)}/json`;
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, within) => engine.find<{ Id: string; Name: string }>({ path, signal: within }),
      signal,
    );
    const found = answers.flatMap(({ engine, value }) => (value === undefined ? [] : [{ engine, ...value }]));
    const exact = found.filter(({ Id, Name }) => Id === reference || Name === `/${reference.replace(/^\//, '')}`);
    const [first, ...others] = exact.length > 0 ? exact : found;
    if (first === undefined) throw new DockerError(404, `No such container: ${reference}${missing(silent)}`);
    if (others.length > 0) {
      const places = [first, ...others].map(({ engine, Id }) => `${Id.slice(0, 12)} on ${engine.name}`).join(', ');
      throw new DockerError(400, `"${reference}" matches several containers: ${places}. Use the container's ID.`);
    }
    return this.remember(first.engine, first.Id);
  }

  /** An exec instance that another manager created is searched for. Throws DockerError. */
  async exec(id: string, { signal }: Pick<DockerCall, 'signal'>): Promise<Located> {
    const known = this.recall(id);
    if (known !== undefined) return known;
    const path = `/exec/${encodeURIComponent(id)}/json`;
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, within) => engine.find({ path, signal: within }),
      signal,
    );
    const found = answers.find(({ value }) => value !== undefined);
    if (found === undefined) throw new DockerError(404, `No such exec instance: ${id}${missing(silent)}`);
    return this.remember(found.engine, id);
  }

  remember(engine: NodeEngine, id: string): Located {
    this.nodeIds.set(id, engine.nodeId);
    const [oldest] = this.nodeIds.keys();
    if (this.nodeIds.size > REMEMBERED_MAX && oldest !== undefined) this.nodeIds.delete(oldest);
    return { engine, id };
  }

  private recall(id: string): Located | undefined {
    const nodeId = this.nodeIds.get(id);
    return nodeId === undefined ? undefined : { engine: this.backend.pool.engine(nodeId), id };
  }
}

function missing(silent: readonly { readonly warning: string }[]): string {
  return silent.length === 0 ? '' : ` (${silent.map(({ warning }) => warning).join('; ')})`;
}
