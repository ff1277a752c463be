// A shared login of root goes on forwarding the manager's socket. A later command connects to that, which takes one
// round trip less than a session, and starts no program at either end.
import { createHash } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { addAbortSignal, type Duplex } from 'node:stream';
import type { Account, LoginOptions } from './login.ts';
import { speaksFirst } from './relay.ts';
import { settingOf } from './settings.ts';
import { control, type Sharing } from './sharing.ts';

/** Without a greeting by then, an SSH session is tried, which shows whether the login or the manager is at fault. */
const SILENCE_MS = 1_000;

export class StandingForward {
  readonly #sharing: Sharing;
  readonly #remotePath: string;
  readonly #localPath: string;

  private constructor(sharing: Sharing, remotePath: string) {
    this.#sharing = sharing;
    this.#remotePath = remotePath;
    this.#localPath = `${sharing.controlPath}.${createHash('sha256').update(remotePath).digest('hex').slice(0, 16)}`;
  }

  /** Undefined for other accounts, which need sudo to open the socket, and for logins that the user shares. */
  static of({ settings, sharing }: Account, remotePath: string): StandingForward | undefined {
    const isPossible = sharing?.isOurs === true && settingOf(settings, 'user') === 'root';
    return isPossible ? new StandingForward(sharing, remotePath) : undefined;
  }

  /**
   * Connects and waits for the manager's greeting. Without one, it removes the local socket and returns undefined.
   * OpenSSH does not set the same forwarding up twice, so an sshd that refuses it is asked once for each login.
   */
  async dial({ signal, onSpawn }: LoginOptions & { readonly signal: AbortSignal }): Promise<Duplex | undefined> {
    if (!existsSync(this.#localPath)) return undefined;
    const socket = addAbortSignal(signal, connect(this.#localPath));
    onSpawn?.();
    if (await speaksFirst(socket, SILENCE_MS)) return socket;
    signal.throwIfAborted();
    rmSync(this.#localPath, { force: true });
    return undefined;
  }

  setUp(): void {
    void control(this.#sharing, 'forward', '-L', `${this.#localPath}:${this.#remotePath}`);
  }
}
