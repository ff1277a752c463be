import type { StateDirectory } from '@skep/adapter-state-dir';
import type { Logger } from '@skep/ports';
import type { ReplicatedStore } from '../../state/replicated-store.ts';

/**
 * Keeps the managers' addresses in node.json up to date, for a rejoin after the log that names them is lost. The
 * members change without an event of the store, but the node objects follow them at once. Returns the way to end it.
 */
export function rememberManagers(store: ReplicatedStore, stateDirectory: StateDirectory, logger: Logger): () => void {
  let remembered = '';
  const look = (): void => {
    const managerAddresses = store.members().map(({ address }) => address);
    const text = managerAddresses.join(' ');
    if (text === remembered || managerAddresses.length === 0) return;
    remembered = text;
    save(managerAddresses).catch((error: unknown) => logger.warn('managers-not-saved', { error }));
  };
  const save = async (managerAddresses: readonly string[]): Promise<void> => {
    // Before `init` has saved the identity there is nothing to change, and nobody else to remember.
    if ((await stateDirectory.loadSettings()) !== undefined) await stateDirectory.updateSettings({ managerAddresses });
  };
  const unsubscribe = store.subscribe(({ events }) => {
    if (events.length === 0 || events.some(({ kind }) => kind === 'node')) look();
  });
  look();
  return unsubscribe;
}
