import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type NodeSettings, readJson, StateDirectory } from '@skep/adapter-state-dir';
import type { NodeRole } from '@skep/contracts';
import type { Logger } from '@skep/ports';
import { eventually, VirtualClock } from '@skep/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { commandLine } from './manager-control.ts';
import { RoleController } from './role-controller.ts';

const silent: Logger = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {}, child: () => silent };
const settings: NodeSettings = {
  nodeId: 'w1',
  clusterId: 'c1',
  role: 'worker',
  managerAddresses: [],
  advertiseAddress: '',
  listenAddress: '',
};

/** A fake machine whose manager process can be started and stopped. */
class Machine {
  readonly clock = new VirtualClock();
  readonly state: StateDirectory;
  readonly journal: string[] = [];
  isControlled = true;
  isRunning = false;
  /** The name of the step that fails, until the test clears it. */
  broken = '';
  private life = new AbortController();
  private running: Promise<void> = Promise.resolve();

  constructor(state: StateDirectory) {
    this.state = state;
  }

  begin(): RoleController {
    const act = async (what: string, isRunning = this.isRunning): Promise<void> => {
      if (this.broken === what) throw new Error(`${what} fails`);
      this.journal.push(what);
      this.isRunning = isRunning;
    };
    const keeper = new RoleController({
      state: this.state,
      certificates: {
        takeRole: async (role) => {
          await act(`certificate of a ${role}`);
          await this.state.updateSettings({ role });
        },
      },
      control: {
        isGiven: this.isControlled,
        start: async () => (this.isControlled ? act('start', true) : undefined),
        stop: async () => (this.isControlled ? act('stop', false) : undefined),
      },
      manager: { socketPath: '/manager.sock', answers: async () => this.isRunning, takeUp: () => act('take up') },
      clock: this.clock,
      logger: silent,
    });
    this.life = new AbortController();
    this.running = keeper.run(this.life.signal);
    return keeper;
  }

  async end(): Promise<void> {
    this.life.abort();
    await this.running;
  }

  /** Waits until the role is saved: in real time for the disk, and in virtual time for retries. */
  async settled(role: NodeRole): Promise<void> {
    await eventually(
      async () => {
        await this.clock.advance(1_000);
        expect(await this.recordedRole()).toBe(role);
      },
      { timeoutMs: 60_000, what: `the role ${role}` },
    );
  }

  private async recordedRole(): Promise<unknown> {
    const isAny = (value: unknown): value is { readonly role: string } => value !== undefined;
    return (await readJson(`${this.state.workerPath}/role.json`, isAny))?.role;
  }
}

let directory = '';
let machine: Machine;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'skep-role-'));
  machine = new Machine(await StateDirectory.open(directory));
  await machine.state.saveSettings(settings);
});
afterEach(async () => {
  await machine.end();
  await rm(directory, { recursive: true, force: true });
});

const PROMOTION = ['certificate of a manager', 'start', 'take up'];

describe('a worker whose node is promoted', () => {
  it('starts the manager process with the certificate of one, and stops it when the node is demoted', async () => {
    const keeper = machine.begin();
    keeper.follow('worker');
    keeper.follow('manager');
    await machine.settled('manager');
    expect(machine.journal).toEqual(PROMOTION);
    await writeFile(join(machine.state.raftPath, 'segment'), 'log');
    keeper.follow('worker');
    await machine.settled('worker');
    expect(machine.journal.slice(3)).toEqual(['stop', 'certificate of a worker']);
    expect(await readdir(machine.state.raftPath)).toEqual([]);
  });

  it('completes after a restart what was cut off, and then leaves a manager that was stopped alone', async () => {
    machine.broken = 'take up';
    machine.begin().follow('manager');
    await eventually(() => expect(machine.journal).toContain('start'), { timeoutMs: 60_000, what: 'the start' });
    await machine.end();
    machine.broken = '';
    machine.journal.length = 0;
    machine.begin().follow('manager');
    await machine.settled('manager');
    expect(machine.journal).toEqual(PROMOTION);
    await machine.end();
    machine.isRunning = false;
    machine.begin().follow('manager');
    await machine.clock.advance(60_000);
    expect([machine.journal, machine.isRunning]).toEqual([PROMOTION, false]);
  });

  it.each([
    ['manager', 'worker', false],
    ['manager', 'worker', true],
    ['worker', 'manager', false],
    ['worker', 'manager', true],
  ])('becomes a %s again after half a change to a %s (restart: %s)', async (role, other, restarts) => {
    const isManager = role === 'manager';
    await machine.state.updateSettings({ role });
    Object.assign(machine, { isRunning: isManager, broken: isManager ? 'certificate of a worker' : 'take up' });
    const keeper = machine.begin();
    keeper.follow(other);
    await expect.poll(() => machine.isRunning).toBe(!isManager);
    if (restarts) await machine.end();
    (restarts ? machine.begin() : keeper).follow(role);
    await expect.poll(() => machine.isRunning).toBe(isManager);
  });

  it('waits for a manager process that it can not start, and for its leaving', async () => {
    machine.isControlled = false;
    const keeper = machine.begin();
    keeper.follow('manager');
    await eventually(() => expect(machine.journal).toContain(PROMOTION[0]), {
      timeoutMs: 60_000,
      what: 'the certificate',
    });
    machine.isRunning = true;
    await machine.settled('manager');
    expect(machine.journal.at(-1)).toBe('take up');
    await writeFile(join(machine.state.raftPath, 'segment'), 'log');
    const before = machine.journal.length;
    keeper.follow('worker');
    await machine.clock.advance(10_000);
    expect(machine.journal).toHaveLength(before);
    // The manager process changes the saved role itself.
    await machine.state.updateSettings({ role: 'worker' });
    await machine.settled('worker');
    expect(await readdir(machine.state.raftPath)).toEqual(['segment']);
  });
});

it('says to systemd, or to a program, what is to be done', () => {
  expect(commandLine('systemd:skep-manager.service', 'start')).toEqual([
    'systemctl',
    'enable',
    '--now',
    'skep-manager.service',
  ]);
  expect(commandLine('systemd:m.service', 'stop')).toEqual(['systemctl', 'disable', '--now', 'm.service']);
  expect(commandLine('command:/bin/manager', 'stop')).toEqual(['/bin/manager', 'stop']);
});
