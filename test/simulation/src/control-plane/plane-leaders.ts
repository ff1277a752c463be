import type { SeededRandom } from '@skep/base';
import type { Logger } from '@skep/ports';
import type { CommitEvent } from '@skep/store';
import { type SimMachineClock, SimProcess, SimRandom, type SimScheduler } from '@skep/testing/simulation';
import { createLeader, type SimLeader } from './sim-leader.ts';
import { type SimLog, TermStore } from './sim-log.ts';
import type { SimRegistry } from './sim-registry.ts';
import type { SimWorker } from './sim-worker.ts';

const ELECTION_MS_MAX = 1_500;

export interface PlaneLeadersDependencies {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly log: SimLog;
  readonly clock: SimMachineClock;
  readonly registry: SimRegistry;
  readonly machineOf: (nodeId: string) => SimWorker | undefined;
  readonly logger: (process: SimProcess) => Logger;
  /** A manager begins to lead, or none does any more. */
  readonly onLead: (name: string | undefined) => void;
  /** A part of a leader has ended by itself. */
  readonly onFailure: (text: string) => void;
}

/** The managers, of which one after the other leads: each begins from the store, with loops of its own. */
export class PlaneLeaders {
  private readonly parts: PlaneLeadersDependencies;
  private spell: SimLeader | undefined;
  private term = 0;

  constructor(parts: PlaneLeadersDependencies) {
    this.parts = parts;
  }

  /** Undefined while there is none. */
  get leader(): SimLeader | undefined {
    return this.spell;
  }

  /** Tells the leader of a commit, whoever proposed it. */
  tell(commit: CommitEvent): void {
    this.spell?.store.tell(commit);
  }

  lead(): void {
    const { scheduler, random, log, clock, registry, machineOf, logger, onLead, onFailure } = this.parts;
    this.term += 1;
    const process = new SimProcess(`leader${this.term}`);
    const store = new TermStore(log, process, this.term);
    const own = { random: new SimRandom(random.nextUint32()), logger: logger(process) };
    const leader = createLeader({ process, store, clock: clock.of(process), registry, machineOf, ...own });
    this.spell = leader;
    onLead(process.name);
    const { signal } = new AbortController();
    scheduler.schedule(0, process, () => {
      for (const part of leader.components) {
        part.run(signal).then(
          () => onFailure(`${part.name} ended by itself`),
          (error: unknown) => process.isAlive && onFailure(`${part.name} failed: ${String(error)}`),
        );
      }
    });
  }

  /** The leader dies. Another one follows after an election. */
  depose(): void {
    const { scheduler, random, onLead } = this.parts;
    const { spell } = this;
    if (spell === undefined) return;
    this.spell = undefined;
    onLead(undefined);
    spell.process.kill();
    spell.store.fall(random.nextFloat());
    scheduler.schedule(random.nextFloat() * ELECTION_MS_MAX, undefined, () => this.lead());
  }
}
