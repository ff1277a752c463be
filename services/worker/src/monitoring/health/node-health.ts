import { type Validity, validityProblem } from '@skep/adapter-x509';
import type { NodeFault } from '@skep/contracts';
import type { Clock, Logger, Runnable } from '@skep/ports';

const CHECK_PERIOD_MS = 5_000;
/** The faults are stored in the node's object, so there are bounds on their number and length. */
const FAULTS_MAX = 10;
const MESSAGE_LENGTH_MAX = 600;

export interface NodeHealthDependencies {
  /** Run once a period, each with a deadline of its own. One that rejects keeps its last result. */
  readonly checks: readonly ((signal: AbortSignal) => Promise<NodeFault | undefined>)[];
  readonly certificate: () => Validity;
  /** Why the managers refuse to renew the certificate, with the remedy. */
  readonly renewalRefusal: () => string | undefined;
  readonly networkFaults: () => readonly string[];
  /** Those of `networkFaults` that keep every new task from starting. */
  readonly blockingNetworkFaults: () => readonly string[];
  readonly onChange: () => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Finds what is wrong with this node, with or without a session, and logs when a fault begins and ends. */
export class NodeHealth implements Runnable {
  readonly name = 'node-health';
  private readonly parts: NodeHealthDependencies;
  private readonly checked: (NodeFault | undefined)[] = [];
  private current: readonly NodeFault[] = [];

  constructor(parts: NodeHealthDependencies) {
    this.parts = parts;
  }

  /** As of the last check. */
  get faults(): readonly NodeFault[] {
    return this.current;
  }

  async run(signal: AbortSignal): Promise<void> {
    const { checks, clock, logger } = this.parts;
    while (!signal.aborted) {
      // Report network and certificate faults before the checks too, because those may take long.
      this.update();
      for (const [index, check] of checks.entries()) {
        try {
          this.checked[index] = await check(signal);
        } catch (error) {
          logger.debug('node-check-failed', { error: String(error) });
        }
      }
      this.update();
      await clock.sleep(CHECK_PERIOD_MS, signal);
    }
  }

  private update(): void {
    const { networkFaults, blockingNetworkFaults, logger, onChange } = this.parts;
    const blocking = blockingNetworkFaults();
    const network = [...new Set([...blocking, ...networkFaults()])].map((message) => {
      return { kind: 'network fault', message, blocksTasks: blocking.includes(message) };
    });
    const faults = [this.certificateFault(), ...this.checked, ...network]
      .filter((fault) => fault !== undefined)
      .slice(0, FAULTS_MAX)
      .map((fault) => ({ ...fault, message: fault.message.replace(/\s+/g, ' ').slice(0, MESSAGE_LENGTH_MAX) }));
    const [begun, ended] = [missingIn(this.current, faults), missingIn(faults, this.current)];
    this.current = faults;
    for (const { kind, message } of ended) logger.info('node-fault-ended', { kind, error: message });
    for (const { kind, message } of begun) logger.error('node-fault', { kind, error: message });
    if (begun.length + ended.length > 0) onChange();
  }

  /** An invalid or refused certificate. It blocks no tasks, since only this node's clock may be wrong. */
  private certificateFault(): NodeFault | undefined {
    const validity = this.parts.certificate();
    const nowMs = this.parts.clock.wallTimeMs();
    const problem = validityProblem(validity, nowMs);
    const refusal = this.parts.renewalRefusal();
    if (problem === undefined) {
      return refusal === undefined ? undefined : { kind: 'certificate refused', message: refusal, blocksTasks: false };
    }
    const kind = nowMs >= validity.untilMs ? 'certificate expired' : 'certificate not yet valid';
    const remedy =
      refusal ??
      'Check the clock of the node, and that it can reach a manager. If the fault remains, run "swarmctl leave" ' +
        'there and join again.';
    return { kind, message: `${problem} ${remedy}`, blocksTasks: false };
  }
}

/** The faults that `known` lacks. */
function missingIn(known: readonly NodeFault[], faults: readonly NodeFault[]): readonly NodeFault[] {
  return faults.filter(
    ({ message, blocksTasks }) =>
      !known.some((other) => other.message === message && other.blocksTasks === blocksTasks),
  );
}
