import { Permits } from '@skep/adapter-system';
import { assertNever } from '@skep/base';
import type { ListenSubscriptionsResponse, LogBrokerMethods } from '@skep/contracts';
import type { Clock, Logger, Random, RpcClient, Runnable } from '@skep/ports';
import { BackOff } from '../../base/back-off.ts';
import { WakeSignal } from '../../base/wake-signal.ts';
import { LogPublication, type LogPublicationDependencies } from './log-publication.ts';
import { RateLimit } from './rate-limit.ts';
import type { LogReaderDependencies } from './task-log-reader.ts';

/** The same limit as in Swarm. It keeps logs from starving the containers' traffic or overloading the leader. */
const RATE_BYTES_PER_SECOND = 10 * 1024 * 1024;
/** Limits on concurrent log reads, without and with `follow`. Together they stay below the engine connection limit. */
const READERS_MAX = 32;
const FOLLOWERS_MAX = 160;
/** The sleep while there is no leader. A new leader ends it early, so the length hardly matters. */
const IDLE_MS = 60_000;

/** A connection to the leader's broker. */
export interface LogBrokerLink {
  readonly client: RpcClient<LogBrokerMethods>;
  /** Sends output to the archive over this connection until the signal aborts. */
  shipOutput(signal: AbortSignal): Promise<void>;
  close(): void;
}

export interface LogAgentDependencies extends LogReaderDependencies {
  readonly connect: (address: string) => LogBrokerLink;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}

/**
 * Receives log subscriptions from the leader and publishes the requested logs. It connects to the manager that has the
 * node's session, but over a separate connection, so that log lines cannot block heartbeats.
 */
export class LogAgent implements Runnable {
  readonly name = 'log-agent';
  private readonly dependencies: LogAgentDependencies;
  private readonly shared: LogPublicationDependencies;
  private readonly backOff: BackOff;
  private readonly changed: WakeSignal;
  private leader: string | undefined;
  private connection = new AbortController();

  constructor(dependencies: LogAgentDependencies) {
    const { engine, clock, random } = dependencies;
    this.dependencies = dependencies;
    this.backOff = new BackOff(random);
    this.changed = new WakeSignal(clock);
    this.shared = {
      engine,
      clock,
      rate: new RateLimit(clock, RATE_BYTES_PER_SECOND),
      readers: new Permits(READERS_MAX),
      followers: { present: 0, max: FOLLOWERS_MAX },
    };
  }

  /** Sets the address of the manager that has the node's session, or undefined if there is none. */
  followLeader(address: string | undefined): void {
    if (address === this.leader) return;
    this.leader = address;
    this.backOff.reset();
    this.connection.abort();
    this.changed.raise();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.dependencies;
    while (!signal.aborted) {
      const address = this.leader;
      if (address === undefined) {
        await this.changed.wait(IDLE_MS, signal);
        continue;
      }
      this.connection = new AbortController();
      const within = AbortSignal.any([signal, this.connection.signal]);
      try {
        await this.listen(address, within);
      } catch (error) {
        if (!within.aborted) logger.debug('log-listening-failed', { manager: address, error: String(error) });
      }
      if (!within.aborted) await clock.sleep(this.backOff.nextMs(), within);
    }
  }

  /** Serves one ListenSubscriptions stream and the publications that it starts. Rejects if the stream fails. */
  private async listen(address: string, signal: AbortSignal): Promise<void> {
    const link = this.dependencies.connect(address);
    const publications = new Map<string, LogPublication>();
    const over = new AbortController();
    const running = new Set([link.shipOutput(over.signal)]);
    try {
      for await (const response of link.client.listenSubscriptions({}, { signal })) {
        this.backOff.reset();
        const publication = this.handle(response, publications);
        if (publication === undefined) continue;
        const run = this.publish(publication, link, publications).finally(() => running.delete(run));
        running.add(run);
      }
    } finally {
      over.abort();
      for (const publication of publications.values()) publication.close();
      await Promise.all(running);
      link.close();
    }
  }

  /** Handles a message from the leader. Returns a publication only if the message starts a new one. */
  private handle(
    response: ListenSubscriptionsResponse,
    publications: Map<string, LogPublication>,
  ): LogPublication | undefined {
    const { subscriptionId } = response;
    const present = publications.get(subscriptionId);
    switch (response.kind) {
      case 'closed':
        present?.close();
        return undefined;
      case 'subscription': {
        const publication = present ?? new LogPublication(this.shared, response);
        publications.set(subscriptionId, publication);
        publication.add(response.tasks);
        return present === undefined ? publication : undefined;
      }
      default:
        return assertNever(response, 'listen response');
    }
  }

  private async publish(
    publication: LogPublication,
    link: LogBrokerLink,
    publications: Map<string, LogPublication>,
  ): Promise<void> {
    try {
      await publication.run(link.client);
    } catch (error) {
      // The leader ends the stream when its client disconnects. On other failures it warns the client about this node.
      this.dependencies.logger.debug('log-publication-ended', { error: String(error) });
    } finally {
      for (const [id, present] of publications) if (present === publication) publications.delete(id);
    }
  }
}
