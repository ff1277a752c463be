import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';
import type { SeededRandom } from '@skep/base';
import type { SimScheduler } from './sim-scheduler.ts';

/**
 * Makes what simulated code takes from the process around it depend on the seed alone: immediates and time-outs become
 * events of the process that asked for them, salts come from the seed. Code outside of events (the test runner) keeps
 * the real things. Real timers are refused to simulated code, since it is meant to wait by its Clock.
 * `AbortSignal.any` has a stand-in that leaves nothing behind its run.
 *
 * `cryptoStandIns` take the places of those of their names in node:crypto. Returns the way back. One world at a time.
 */
export function replaceGlobals(scheduler: SimScheduler, random: SeededRandom, cryptoStandIns: object = {}): () => void {
  const realCrypto = Object.fromEntries(Object.keys(cryptoStandIns).map((name) => [name, Reflect.get(crypto, name)]));
  const real = {
    setImmediate: globalThis.setImmediate,
    setTimeout: globalThis.setTimeout,
    setInterval: globalThis.setInterval,
    now: Date.now,
    random: Math.random,
    timeout: AbortSignal.timeout.bind(AbortSignal),
    any: AbortSignal.any.bind(AbortSignal),
    randomBytes: crypto.randomBytes,
  };
  const later = (callback: (...args: unknown[]) => void, ...args: unknown[]): unknown => {
    if (!scheduler.isInEvent) return real.setImmediate(callback, ...args);
    return scheduler.schedule(0, scheduler.current, args.length === 0 ? callback : () => callback(...args));
  };
  const refuseTimer =
    (name: string, timer: (...args: never[]) => unknown) =>
    (...args: never[]): unknown => {
      if (scheduler.isInEvent) throw new Error(`Simulated code called ${name}: it must wait by its clock.`);
      return timer(...args);
    };
  const timeout = (delayMs: number): AbortSignal => {
    if (!scheduler.isInEvent) return real.timeout(delayMs);
    const controller = new AbortController();
    scheduler.schedule(delayMs, scheduler.current, () => controller.abort(new Error(`timed out after ${delayMs} ms`)));
    return controller.signal;
  };
  const randomBytes = (count: number): Buffer => {
    if (!scheduler.isInEvent) return real.randomBytes(count);
    const bytes = Buffer.allocUnsafe(count);
    for (let at = 0; at < count; at++) bytes[at] = random.nextInt(0, 256);
    return bytes;
  };
  Object.assign(globalThis, {
    setImmediate: later,
    setTimeout: refuseTimer('setTimeout', real.setTimeout),
    setInterval: refuseTimer('setInterval', real.setInterval),
  });
  // V8 takes a function that is assigned to a property for long-lived: its run would not be freed when it ends.
  Object.assign(Date, { now: () => (scheduler.isInEvent ? Math.floor(scheduler.nowMs) : real.now.call(Date)) });
  Object.assign(Math, { random: () => (scheduler.isInEvent ? random.nextFloat() : real.random()) });
  const { any: ownAny, timeout: ownTimeout } = Object.getOwnPropertyDescriptors(AbortSignal);
  Object.assign(AbortSignal, {
    timeout,
    any: (signals: AbortSignal[]) => (scheduler.isInEvent ? anyOf(signals) : real.any(signals)),
  });
  Object.assign(crypto, cryptoStandIns, { randomBytes });
  syncBuiltinESMExports();
  return () => {
    Object.assign(globalThis, {
      setImmediate: real.setImmediate,
      setTimeout: real.setTimeout,
      setInterval: real.setInterval,
    });
    Date.now = real.now;
    Math.random = real.random;
    Object.defineProperties(AbortSignal, { any: ownAny, timeout: ownTimeout });
    Object.assign(crypto, realCrypto, { randomBytes: real.randomBytes });
    syncBuiltinESMExports();
  };
}

/** As AbortSignal.any. Node keeps its own for good while they have a listener, and with them the whole of their run. */
function anyOf(signals: readonly AbortSignal[]): AbortSignal {
  const aborted = signals.find((signal) => signal.aborted);
  if (aborted !== undefined) return AbortSignal.abort(aborted.reason);
  const controller = new AbortController();
  const follow = ({ target }: Event): void => {
    for (const signal of signals) signal.removeEventListener('abort', follow);
    controller.abort((target as AbortSignal).reason);
  };
  for (const signal of signals) signal.addEventListener('abort', follow);
  return controller.signal;
}
