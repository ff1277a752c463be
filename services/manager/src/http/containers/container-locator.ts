import { evictOldest } from '@skep/base';
import { Injectable } from '@nestjs/common';
import { containerScopeDenial, hasRole, rootAccessDenial } from '@skep/access';
import type { StandaloneContainer } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import type { NodeEngine } from '../../pool/node-engine.ts';
import { findContainerDenial } from '../../pool/engine-access.ts';
import { deny } from '../access/denial.ts';
import { Backend } from '../backend.ts';
import type { DockerCall } from '../docker-call.ts';
import { StandaloneRecords } from './standalone-records.ts';

const REMEMBERED_MAX = 10_000;
const ANSWER_DEADLINE_MS = 5_000;
/** A shorter prefix may also match a container that has no record. */
const SHORT_ID_LENGTH = 12;

interface ExecInspection {
  readonly ContainerID: string;
  readonly ProcessConfig: { readonly privileged?: boolean };
}

/** A container or an exec instance, and the engine that has it. */
export interface Located {
  readonly engine: NodeEngine;
  /** The full id. */
  readonly id: string;
}

/** A container whose node does not answer. */
export interface Unreachable {
  readonly record: StandaloneContainer;
  readonly why: string;
}

/**
 * Finds the node of a container or an exec instance, and checks that the caller may use it. Neither ever moves, so
 * full ids are remembered.
 */
@Injectable()
export class ContainerLocator {
  private readonly nodeIds = new Map<string, string>();

  constructor(
    private readonly backend: Backend,
    private readonly records: StandaloneRecords,
  ) {}

  /** By full id, name or id prefix, in the engine's order of precedence. Throws DockerError. */
  async container(reference: string, call: DockerCall): Promise<Located> {
    const found = await this.find(reference, call);
    if ('engine' in found) return found;
    throw new DockerError(503, `Container ${reference} is unavailable: ${found.why}.`);
  }

  /** As `container`, but a standalone container on a silent node is no error. */
  async find(reference: string, call: DockerCall): Promise<Located | Unreachable> {
    const found = await this.search(reference, call);
    if ('engine' in found) await this.authorise(found, call);
    else {
      const { name, spec } = found.record;
      deny(containerScopeDenial(this.backend.view, call.principal, { Name: name, Config: { Labels: spec.labels } }));
    }
    return found;
  }

  /** Throws DockerError. */
  async exec(id: string, call: DockerCall): Promise<Located> {
    const { principal, signal } = call;
    const found = await this.searchExec(id, call);
    if (hasRole(principal, 'admin')) return found;
    const { engine } = found;
    const exec = await engine.json<ExecInspection>({ path: `/exec/${encodeURIComponent(id)}/json`, signal });
    if (exec.ProcessConfig.privileged === true) deny(rootAccessDenial(principal, 'The exec instance is privileged'));
    await this.authorise({ engine, id: exec.ContainerID }, call);
    return found;
  }

  private async authorise(located: Located, { principal, entersContainer, signal }: DockerCall): Promise<void> {
    deny(await findContainerDenial(this.backend.view, principal, { ...located, enters: entersContainer }, signal));
  }

  private async search(given: string, call: DockerCall): Promise<Located | Unreachable> {
    // Lists and inspections give names with a slash, and clients pass them back.
    const reference = given.replace(/^\//, '');
    const { signal, nodeHint } = call;
    if (nodeHint !== undefined && /^[0-9a-f]{64}$/.test(reference)) {
      return { engine: this.backend.pool.engine(nodeHint), id: reference };
    }
    const known = (await this.recorded(reference, call)) ?? this.recall(reference);
    if (known !== undefined) return known;
    const path = `/containers/${encodeURIComponent(reference)}/json`;
    const { answers, silent } = await this.backend.pool.askAll(
      (engine, within) => engine.find<{ Id: string; Name: string }>({ path, signal: within }),
      signal,
    );
    const found = answers.flatMap(({ engine, value }) => (value === undefined ? [] : [{ engine, ...value }]));
    const exact = found.filter(({ Id, Name }) => Id === reference || Name === `/${reference}`);
    const [first, ...others] = exact.length > 0 ? exact : found;
    if (first === undefined) throw new DockerError(404, `No such container: ${reference}${missing(silent)}`);
    if (others.length > 0) {
      const places = [first, ...others].map(({ engine, Id }) => `${Id.slice(0, 12)} on ${engine.name}`).join(', ');
      throw new DockerError(400, `"${reference}" matches several containers: ${places}. Use the container's ID.`);
    }
    return this.remember(first.engine, first.Id);
  }

  /** An exec instance that another manager created is searched for. Throws DockerError. */
  private async searchExec(id: string, { signal }: Pick<DockerCall, 'signal'>): Promise<Located> {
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
    evictOldest(this.nodeIds, REMEMBERED_MAX);
    return { engine, id };
  }

  /** Asks only the node that a record names. Undefined when there is no record, or it is out of date. */
  private async recorded(reference: string, call: DockerCall): Promise<Located | Unreachable | undefined> {
    const records = (await this.records.list(call)).containers.filter(({ state }) => state !== 'abandoned');
    const record =
      records.find((one) => reference !== '' && one.name === reference) ??
      records.find(({ containerId }) => reference.length >= SHORT_ID_LENGTH && containerId.startsWith(reference));
    if (record === undefined) return undefined;
    try {
      const engine = this.backend.pool.engine(record.nodeId);
      const signal = AbortSignal.any([call.signal, AbortSignal.timeout(ANSWER_DEADLINE_MS)]);
      const found = await engine.find<{ Id: string }>({
        path: `/containers/${encodeURIComponent(reference)}/json`,
        signal,
      });
      return found === undefined ? undefined : this.remember(engine, found.Id);
    } catch (error) {
      if (!(error instanceof DockerError)) throw error;
      return error.status === 503 ? { record, why: error.message } : undefined;
    }
  }

  private recall(id: string): Located | undefined {
    const nodeId = this.nodeIds.get(id);
    return nodeId === undefined ? undefined : { engine: this.backend.pool.engine(nodeId), id };
  }
}

function missing(silent: readonly { readonly warning: string }[]): string {
  return silent.length === 0 ? '' : ` (${silent.map(({ warning }) => warning).join('; ')})`;
}
