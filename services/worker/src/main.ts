#!/usr/bin/env node
import { setImmediate as nextTurn } from 'node:timers/promises';
import { IprouteHost, ShellCommandRunner } from '@skep/adapter-iproute';
import { StateDirectory } from '@skep/adapter-state-dir';
import { collectAfterStart, countBuffersAsHeap, PinoLogger, SettingsError, SystemClock } from '@skep/adapter-system';
import { messageOf } from '@skep/base';
import { toReservedRanges } from '@skep/objects';
import { NodeNames } from './network/dns/node-names.ts';
import { parseSettings, WORKER_HELP, type WorkerSettings } from './settings.ts';

/** Starts the DNS server first: containers have no other, and loading the rest takes several times as long. */
async function run(settings: WorkerSettings): Promise<void> {
  const logger = new PinoLogger({ level: settings.logLevel, fields: { process: 'worker' } });
  const clock = new SystemClock();
  const state = await StateDirectory.open(settings.stateDirectory);
  const host = new IprouteHost(new ShellCommandRunner());
  const ranges = toReservedRanges((await state.loadSettings())?.reservedRange);
  const names = new NodeNames({ host, clock, logger }, state.workerPath, ranges);
  await names.resume();
  // Loading blocks the event loop, so it happens in two parts. Waiting DNS queries are answered before each.
  await nextTurn();
  await import('@skep/adapter-grpc');
  await nextTurn();
  const { runWorker } = await import('./process/run-worker.ts');
  countBuffersAsHeap();
  collectAfterStart();
  await runWorker(settings, { state, names, clock, logger });
}

try {
  const settings = parseSettings(process.argv.slice(2), process.env);
  if (settings === 'help') process.stdout.write(WORKER_HELP);
  else await run(settings);
  process.exit(0);
} catch (error) {
  process.stderr.write(`${messageOf(error)}\n`);
  process.exit(error instanceof SettingsError ? 2 : 1);
}
