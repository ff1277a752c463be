import { rm } from 'node:fs/promises';
import type { NetworkState } from '@skep/contracts';
import type { LocalContainer } from './local-containers.ts';
import type { TaskNaming } from './task-networking.ts';
import { readSavedState, type Shape, writeSavedState } from '../../base/saved-state.ts';

const NETWORK_STATE: Shape = {
  state: { peers: [{}], networks: [{}], ports: [{}], 'routing?': { ports: [{}], routes: [{}], backends: [{}] } },
  tasks: [{}],
  'containers?': [{}],
  'precedence?': {},
};

/** What the agent must know to keep the data plane alive when it starts again and no manager can be reached. */
export interface SavedNetworkState {
  readonly format: 1;
  readonly state: NetworkState;
  readonly tasks: readonly TaskNaming[];
  /** The containers that were programmed. Absent in files of older workers. */
  readonly containers?: readonly LocalContainer[];
  /** See PortPrecedence. Absent in files of older workers. */
  readonly precedence?: SavedPrecedence;
}

/** Published port with its binding -> whether it stays open when a process starts to listen on it. */
export type SavedPrecedence = Readonly<Record<string, boolean>>;

/** A JSON file, replaced atomically, with what the agent needs after a restart, such as the last applied state. */
export class StateFile<Saved extends { readonly format: 1 } = SavedNetworkState> {
  /** The contents that were last read or written. */
  latest: Saved | undefined;
  private readonly path: string;
  private readonly shape: Shape;

  constructor(path: string, shape: Shape = NETWORK_STATE) {
    this.shape = shape;
    this.path = path;
  }

  /** Undefined if the file is missing or invalid. */
  async load(): Promise<Saved | undefined> {
    this.latest = await readSavedState<Saved>(this.path, this.shape);
    return this.latest;
  }

  async remove(): Promise<void> {
    await rm(this.path, { force: true });
  }

  async save(saved: Saved): Promise<void> {
    await writeSavedState(this.path, saved, { flush: true });
    this.latest = saved;
  }
}

/** Whether the file with the contents `saved` need not be rewritten for `present`. */
export function isUpToDate(saved: SavedNetworkState | undefined, present: SavedNetworkState): boolean {
  return (
    saved?.state === present.state &&
    saved.precedence === present.precedence &&
    (present.containers ?? []).every((one) => saved.containers?.includes(one))
  );
}
