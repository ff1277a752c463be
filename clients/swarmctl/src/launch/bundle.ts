// The entry point of the released bundle, which launcher.ts and snapshot.ts compile and call.
export { processTerminal } from '../cli/process-terminal.ts';
export { run } from '../program.ts';

export async function rehearse(): Promise<void> {
  await (await import('./rehearsal.ts')).rehearse();
}
