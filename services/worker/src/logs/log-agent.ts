import { Permits } from '@skep/adapter-system';
import { assertNever } from '@skep/base';
import type { ListenSubscriptionsResponse, LogBrokerMethods } from '@skep/contracts';
import type { Clock, Logger, Random, RpcClient, Runnable } from '@skep/ports';
import { BackOff } from '../session/back-off.ts';
import { WakeSignal } from '../wake-signal.ts';
import { LogPublication, type LogPublicationDependencies } from './log-publication.ts';
import { RateLimit } from './rate-limit.ts';
import type { LogReaderDependencies } from './task-log-reader.ts';

/** Logs are not to take the network from the containers, nor the leader from its work. The figure is Swarm's. */
const RATE_BYTES_PER_SECOND = 10 * 1024 * 1024;
/** Logs that are read to their end at a time. With those that are followed it stays below the engine's connections. */
const READERS_MAX = 32;
const FOLLOWERS_MAX = 160;
/** While there is no leader: it wakes up when there is one, so how often hardly matters. */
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
 * Hears from the leader which tasks' logs operators want, and sends them. Listens wherever the node has its session,
 * over a connection of its own: lines must not block heartbeats.
 */
export class LogAgent implements Runnable {
  readonly name = 'log-agent';
  private readonly parts: LogAgentDependencies;
  private readonly shared: LogPublicationDependencies;
  private readonly backOff: BackOff;
  private readonly changed: WakeSignal;
  private leader: string | undefined;
  private spell = new AbortController();

  constructor(parts: LogAgentDependencies) {
    const { engine, clock, random } = parts;
    this.parts = parts;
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

  /** The node has a session with the manager at this address; undefined: with none. */
  followLeader(address: string | undefined): void {
    if (address === this.leader) return;
    this.leader = address;
    this.backOff.reset();
    this.spell.abort();
    this.changed.raise();
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.parts;
    while (!signal.aborted) {
      const address = this.leader;
      if (address === undefined) {
        await this.changed.wait(IDLE_MS, signal);
        continue;
      }
      this.spell = new AbortController();
      const within = AbortSignal.any([signal, this.spell.signal]);
      try {
        await this.listen(address, within);
      } catch (error) {
        if (!within.aborted) logger.debug('log-listening-failed', { manager: address, error: String(error) });
      }
      if (!within.aborted) await clock.sleep(this.backOff.nextMs(), within);
    }
  }

  /** One Listen stream, with the publications it brings about. Rejects when it breaks. */
  private async listen(address: string, signal: AbortSignal): Promise<void> {
    const link = this.parts.connect(address);
    const publications = new Map<string, LogPublication>();
    const over = new AbortController();
    const running = new Set([link.shipOutput(over.signal)]);
    try {
      for await (const response of link.client.listenSubscriptions({}, { signal })) {
        this.backOff.reset();
        const publication = this.obey(response, publications);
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

  /** Returns a publication that begins with this message. */
  private obey(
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
      // The leader ends a stream whose reader has gone. Of anything else it warns the operator: this node is missing.
      this.parts.logger.debug('log-publication-ended', { error: String(error) });
    } finally {
      for (const [id, present] of publications) if (present === publication) publications.delete(id);
    }
  }
}
