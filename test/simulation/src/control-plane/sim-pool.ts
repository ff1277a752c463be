import { Duplex, Readable } from 'node:stream';
import { messageOf } from '@skep/base';
import type { Node } from '@skep/contracts';
import { DockerError } from '@skep/docker-api';
import { EnginePool, type EngineRequest, type NodeEngine } from '@skep/manager/leadership';
import type { ResticHost } from '@skep/manager/testing/fake-restic';
import { hostnameOf } from '@skep/objects';
import type { SimProcess } from '@skep/testing/simulation';
import type { HelperContainer } from './sim-helpers.ts';
import type { SimTunnel } from './sim-tunnel.ts';
import type { SimWorker } from './sim-worker.ts';

interface Reach {
  /** The leader's. */
  readonly process: SimProcess;
  readonly machineOf: (nodeId: string) => SimWorker | undefined;
}

/** The real pool decides which nodes can be asked. Its clients speak to the simulated engines, without HTTP. */
export class SimPool extends EnginePool {
  private readonly reachOf: Reach;

  constructor(parts: Reach & { readonly selfNodeId: string; readonly nodes: () => readonly Node[] }) {
    super({ ...parts, dial: () => Promise.reject(new Error('A simulation has no sockets.')) });
    this.reachOf = parts;
  }

  override engines(): readonly NodeEngine[] {
    return super.engines().map((engine) => this.simulated(engine));
  }

  override engine(nodeId: string): NodeEngine {
    return this.simulated(super.engine(nodeId));
  }

  private simulated({ node }: NodeEngine): NodeEngine {
    return new SimNodeEngine(node, this.reachOf) as unknown as NodeEngine;
  }
}

/** Stands in for a NodeEngine. */
class SimNodeEngine implements ResticHost {
  readonly node: Node;
  readonly nodeId: string;
  readonly name: string;
  private readonly process: SimProcess;
  private readonly machine: SimWorker | undefined;

  constructor(node: Node, { process, machineOf }: Reach) {
    this.node = node;
    this.nodeId = node.id;
    this.name = hostnameOf(node);
    this.process = process;
    this.machine = machineOf(node.id);
  }

  get volumes(): ResticHost['volumes'] {
    if (this.machine === undefined) throw this.unanswered('it is gone');
    return this.machine.engineApi.disk.volumes;
  }

  step(signal: AbortSignal): Promise<void> {
    return this.json({ path: '/_ping', signal });
  }

  json<T>(request: EngineRequest): Promise<T> {
    return this.exchange(request, (answer, tunnel) => () => {
      tunnel.close();
      return answer as T;
    });
  }

  find<T>(request: EngineRequest): Promise<T | undefined> {
    return this.json<T>(request).catch((error: unknown) => {
      if (error instanceof DockerError && error.status === 404) return undefined;
      throw error;
    });
  }

  /** Waits for a helper's exit. Other streams have no data: events are all missed, and logs are empty. */
  open(request: EngineRequest): Promise<Readable> {
    const { path, signal } = request;
    return this.exchange(request, (answer, tunnel) => () => {
      const body = new Readable({ read: () => undefined }).on('error', () => undefined);
      const abort = (): void => void body.destroy(new Error('aborted'));
      signal.addEventListener('abort', abort, { once: true });
      body.once('close', () => {
        signal.removeEventListener('abort', abort);
        tunnel.close();
      });
      tunnel.onBreak = abort;
      if (path.endsWith('/logs')) body.push(null);
      if (!path.endsWith('/wait')) return body;
      (answer as HelperContainer).onExit((StatusCode) =>
        tunnel.toLeader(() => {
          body.push(JSON.stringify({ StatusCode }));
          body.push(null);
        }),
      );
      return body;
    });
  }

  /** Attaches to a helper. */
  send(request: EngineRequest): Promise<{ readonly upgraded: Duplex }> {
    return this.exchange(request, (answer, tunnel) => {
      const helper = answer as HelperContainer;
      const upgraded = new Duplex({
        read: () => undefined,
        write: (chunk: Buffer, _encoding, done) => done(void tunnel.toNode(() => helper.write(chunk.toString()))),
        final: (done) => done(void tunnel.toNode(() => helper.endInput())),
      });
      tunnel.onClose = () => helper.endInput();
      helper.onOutput = (frame) => tunnel.toLeader(() => upgraded.push(frame));
      helper.onExit(() => tunnel.toLeader(() => upgraded.push(null)));
      return () => {
        this.process.onDeath(() => tunnel.close());
        tunnel.onBreak = () => upgraded.destroy(new Error('the tunnel broke'));
        return { upgraded: upgraded.once('close', () => tunnel.close()) };
      };
    });
  }

  upgrade(request: EngineRequest): Promise<Duplex> {
    return this.send(request).then(({ upgraded }) => upgraded);
  }

  /** `accept` gets the answer on the node, and what it returns runs when that has reached the leader. */
  private exchange<T>(request: EngineRequest, accept: (answer: unknown, tunnel: SimTunnel) => () => T): Promise<T> {
    const { machine } = this;
    const { signal } = request;
    const tunnel = signal.aborted ? undefined : machine?.openTunnel(this.process);
    if (machine === undefined || tunnel === undefined) return Promise.reject(this.unanswered('no tunnel'));
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => {
        signal.removeEventListener('abort', abort);
        tunnel.close();
        reject(error instanceof DockerError ? error : this.unanswered(messageOf(error)));
      };
      const abort = (): void => fail(signal.reason);
      signal.addEventListener('abort', abort, { once: true });
      tunnel.onBreak = () => fail(new Error('the tunnel broke'));
      const succeed = (answer: unknown): void => {
        const finish = accept(answer, tunnel);
        tunnel.toLeader(() => {
          signal.removeEventListener('abort', abort);
          if (!signal.aborted) resolve(finish());
        });
      };
      tunnel.toNode(() => {
        machine.engineApi.serve(tunnel.worker, request).then(succeed, (error) => tunnel.toLeader(() => fail(error)));
      });
    });
  }

  private unanswered(why: string): DockerError {
    return new DockerError(503, `node ${this.name} did not answer (${why})`);
  }
}
