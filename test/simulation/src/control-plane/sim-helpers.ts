import { messageOf, type SeededRandom } from '@skep/base';
import { DockerError } from '@skep/docker-api';
import { runScript } from '@skep/manager/testing/fake-scripts';
import { OPERATION_LABEL } from '@skep/objects';
import { SimProcess, type SimScheduler } from '@skep/testing/simulation';
import type { SimVolumes } from './sim-volumes.ts';

const STEP_MS_MAX = 300;
const [STDOUT, STDERR] = [1, 2];
const EXIT_CODES = { failed: 1, brokenStream: 12, noPreamble: 125, killed: 137 };

interface Surroundings {
  readonly scheduler: SimScheduler;
  readonly random: SeededRandom;
  readonly disk: SimVolumes;
}

/** Of the engine's create request. */
export interface HelperBody {
  readonly Cmd: readonly string[];
  readonly Labels: Readonly<Record<string, string>>;
  readonly HostConfig: {
    readonly Mounts: readonly { readonly Type: string; readonly Source: string; readonly Target: string }[];
  };
}

/** The helper containers of one engine. */
export class SimHelpers {
  all: readonly HelperContainer[] = [];
  private readonly parts: Surroundings;
  private count = 0;

  constructor(parts: Surroundings) {
    this.parts = parts;
  }

  find(reference: string): HelperContainer | undefined {
    return this.all.find(({ id, name }) => id === reference || name === reference);
  }

  create(name: string, body: HelperBody): HelperContainer {
    if (this.find(name) !== undefined) throw new DockerError(409, `the name ${name} is in use`);
    this.count += 1;
    const helper = new HelperContainer(this.parts, `h${this.count}`, name, body);
    this.all = [...this.all, helper];
    helper.onExit(() => (this.all = this.all.filter((other) => other !== helper)));
    return helper;
  }

  killAll(): void {
    for (const helper of this.all) if (helper.isRunning) helper.kill();
  }
}

/** It waits for the empty line that lets it begin, and then runs whether or not a leader listens. */
export class HelperContainer {
  readonly id: string;
  readonly name: string;
  readonly operationId: string;
  readonly volumes: readonly { readonly name: string; readonly target: string; readonly readOnly: boolean }[];
  isRunning = false;
  onOutput = (_frame: Buffer): void => undefined;
  private readonly parts: Surroundings;
  private readonly command: readonly string[];
  private readonly process = new SimProcess('helper');
  private input = '';
  private hasInputEnded = false;
  private wake = (): void => undefined;
  private exitCode: number = EXIT_CODES.killed;

  constructor(parts: Surroundings, id: string, name: string, { Cmd, Labels, HostConfig }: HelperBody) {
    this.parts = parts;
    this.id = id;
    this.name = name;
    this.operationId = Labels[OPERATION_LABEL] ?? '';
    this.command = Cmd.slice(Cmd.indexOf('--') + 1);
    const mounts = HostConfig.Mounts.filter(({ Type }) => Type === 'volume');
    this.volumes = mounts.map(({ Source, Target }) => ({ name: Source, target: Target, readOnly: false }));
  }

  start(): void {
    if (this.isRunning) return;
    this.isRunning = true;
    void this.run()
      .catch((error: unknown) => {
        this.print(STDERR, messageOf(error));
        return EXIT_CODES.failed;
      })
      .then((exitCode) => {
        this.exitCode = exitCode;
        this.process.kill();
      });
  }

  kill(): void {
    this.process.kill();
  }

  /** It is removed when it exits. */
  onExit(listener: (exitCode: number) => void): void {
    this.process.onDeath(() => listener(this.exitCode));
  }

  write(text: string): void {
    this.input += text;
    this.wake();
  }

  endInput(): void {
    this.hasInputEnded = true;
    this.wake();
  }

  private async run(): Promise<number> {
    const { disk } = this.parts;
    const { command, volumes } = this;
    const role = this.name.slice(`skep-helper-${this.operationId}-`.length);
    if ((await this.readLine()) === undefined) return EXIT_CODES.noPreamble;
    // The disk never runs full.
    if (role === 'room-guard') return new Promise(() => undefined);
    // No simulated node offers links, so the next line says that the leader relays the bytes.
    if (/^(send|receive)-/.test(role) && (await this.readLine()) === undefined) return EXIT_CODES.brokenStream;
    if (role.startsWith('receive-')) return this.receive();
    if (role.startsWith('keep-')) await this.readLine();
    else if (role.startsWith('send-')) await this.send();
    else this.print(STDOUT, await runScript(disk, { role, command, volumes }, () => this.step()));
    return 0;
  }

  /** In place of rsync, each pass sends the whole text of each volume. */
  private async send(): Promise<void> {
    await this.step();
    this.print(STDOUT, `${JSON.stringify(this.volumes.map(({ name }) => this.parts.disk.volumes.get(name)))}\n`);
    await this.step();
  }

  private async receive(): Promise<number> {
    const { volumes } = this.parts.disk;
    const line = await this.readLine();
    if (line === undefined) return EXIT_CODES.brokenStream;
    const texts = JSON.parse(line) as readonly string[];
    for (const [index, { name }] of this.volumes.entries()) {
      await this.step();
      if (!this.name.endsWith('-compare')) volumes.set(name, texts[index]);
      else if (volumes.get(name) !== texts[index]) this.print(STDERR, `skep-differs ${name}\n`);
    }
    return 0;
  }

  /** Undefined at the end of the input. */
  private async readLine(): Promise<string | undefined> {
    while (!this.input.includes('\n') && !this.hasInputEnded) {
      await new Promise<void>((resolve) => (this.wake = resolve));
      await this.step(0);
    }
    const end = this.input.indexOf('\n');
    if (end < 0) return undefined;
    const line = this.input.slice(0, end);
    this.input = this.input.slice(end + 1);
    return line;
  }

  /** Never resolves once the helper has been killed. */
  private step(durationMs = this.parts.random.nextFloat() * STEP_MS_MAX): Promise<void> {
    return new Promise((resolve) => this.parts.scheduler.schedule(durationMs, this.process, resolve));
  }

  private print(stream: number, text: string): void {
    if (text === '') return;
    const header = Buffer.from([stream, 0, 0, 0, 0, 0, 0, 0]);
    header.writeUInt32BE(Buffer.byteLength(text), 4);
    this.onOutput(Buffer.concat([header, Buffer.from(text)]));
  }
}
