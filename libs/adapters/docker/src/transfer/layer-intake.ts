import type { Clock } from '@skep/ports';
import type { Channel, Message } from './channel.ts';
import { type Descriptor, hexOf } from './image-offer.ts';
import type { StagingArea } from './staging-area.ts';
import { TransferError } from './transfer-error.ts';

const PROGRESS_PERIOD_MS = 200;
/** A source that has to use `save` is silent for minutes. */
const SILENCE_MS_MAX = 15 * 60_000;

export interface IntakeOptions {
  readonly staging: StagingArea;
  readonly clock: Clock;
  /** Told of each buffer of a layer that has become garbage. */
  readonly noteMoved?: (sizeBytes: number) => void;
}

/** Takes one transfer's layers from its source into the staging area, and reports the progress. */
export class LayerIntake {
  /** The digests of the layers that this transfer brings into the engine. */
  readonly wanted = new Set<string>();
  /** The digests of the layers that it has staged. */
  readonly fetched = new Set<string>();
  private readonly channel: Channel;
  private readonly staging: StagingArea;
  private readonly clock: Clock;
  private readonly noteMoved: IntakeOptions['noteMoved'];
  private readSinceMs: number | undefined;
  private doneBytes = 0;
  private reportedAtMs = 0;

  constructor(channel: Channel, { staging, clock, noteMoved }: IntakeOptions) {
    this.noteMoved = noteMoved;
    this.channel = channel;
    this.staging = staging;
    this.clock = clock;
  }

  /** How long it has been waiting for the source's next message. */
  get silentMs(): number {
    return this.readSinceMs === undefined ? 0 : this.clock.monotonicMs() - this.readSinceMs;
  }

  /** Throws TransferError when the source fails, goes or stays silent. */
  async read(): Promise<Message> {
    const answered = new AbortController();
    const silence = this.clock.sleep(SILENCE_MS_MAX, answered.signal).then(() => undefined);
    this.readSinceMs = this.clock.monotonicMs();
    try {
      const message = await Promise.race([this.channel.read(), silence]);
      if (message !== undefined) return message;
      throw new TransferError(`the source has sent nothing for ${SILENCE_MS_MAX / 60_000} minutes`);
    } finally {
      this.readSinceMs = undefined;
      answered.abort();
    }
  }

  /** Returns what was wrong with one of the layers, if not all of them have arrived intact. */
  async fetch(layers: readonly Descriptor[], presentBytes: number): Promise<string | undefined> {
    let aheadBytes = layers.reduce((sum, { size }) => sum + size, 0);
    const report = (restBytes: number): void => {
      const { doneBytes } = this;
      this.reportedAtMs = this.clock.monotonicMs();
      this.channel.post({ progress: { doneBytes, totalBytes: doneBytes + restBytes, presentBytes } });
    };
    if (layers.length > 0) {
      await this.staging.makeRoom(aheadBytes);
      await this.channel.write({ want: layers.map(({ digest }) => digest) });
      report(Math.max(aheadBytes, 1));
    }
    let problem: string | undefined;
    for (const { digest, size } of layers) {
      aheadBytes -= size;
      const endBytes = this.doneBytes + size;
      const failure = await this.fetchOne(digest, () => {
        // The size may be an estimate, and the total is reached only at the end.
        const isDue = this.clock.monotonicMs() - this.reportedAtMs >= PROGRESS_PERIOD_MS;
        if (isDue) report(aheadBytes + Math.max(endBytes - this.doneBytes, 1));
      });
      problem ??= failure;
      if (failure === undefined) this.fetched.add(digest);
      // It will be asked for again.
      else aheadBytes += size;
    }
    if (problem === undefined) report(0);
    return problem;
  }

  private async fetchOne(digest: string, onData: () => void): Promise<string | undefined> {
    let layer: string | undefined;
    while (layer === undefined) ({ layer } = await this.read());
    if (layer !== digest) throw new TransferError('the source sent a layer that was not asked for');
    const end: { problem?: string | undefined } = {};
    if (await this.staging.add(digest, this.readData(end, onData))) return undefined;
    return `layer ${hexOf(digest).slice(0, 12)} ${end.problem ? `cannot be read: ${end.problem}` : 'is damaged'}`;
  }

  private async *readData(end: { problem?: string | undefined }, onData: () => void): AsyncGenerator<Uint8Array> {
    for (;;) {
      const { data, layerEnd } = await this.read();
      if (layerEnd !== undefined) return void (end.problem = layerEnd.problem);
      if (!(data instanceof Uint8Array)) continue;
      yield data;
      this.doneBytes += data.length;
      this.noteMoved?.(data.length);
      onData();
    }
  }
}
