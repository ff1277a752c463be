// Tells a signal that asks a program to end from one that asks for a reload or a report.
import type { ContainerEngine, ContainerInspection } from '@skep/ports';
import { signalNumberOf } from './container-process.ts';

/** Programs go on after these, or cannot react to them. */
const OTHER_SIGNALS = ['HUP', 'QUIT', 'KILL', 'USR1', 'USR2', 'CONT', 'STOP', 'TSTP', 'WINCH'].map(signalNumberOf);

/** `signal` is a number, as the engine's events name it. */
export function isStopSignal(signal: string, container: ContainerInspection | undefined): boolean {
  return !OTHER_SIGNALS.includes(Number(signal)) || Number(signal) === signalNumberOf(container?.stopSignal ?? '');
}

/**
 * For a container that has just ended. "docker stop" may have used any signal, and allowed any time. `sawSignal`: this
 * process has seen it get a signal, but no stop signal.
 */
export async function wasStoppedSlowly(
  engine: ContainerEngine,
  container: ContainerInspection,
  sawSignal: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  if (!sawSignal && (await engine.wasSignalled(container.id, signal)) !== true) return false;
  const { signals, wasStopped } = await engine.signalHistory(container.id, signal);
  if (wasStopped || signals.some((one) => isStopSignal(one, container))) return true;
  // A signal that the engine has forgotten may have been any.
  return signals.length === 0 && !sawSignal;
}
