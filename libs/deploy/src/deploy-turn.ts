import type {
  BeginDeployResponse,
  Operation,
  RevisionOrigin,
  StackRevision,
  StacksMethods,
  SubmitDeployRequest,
  SubmitDeployResponse,
} from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { DeployError, refused } from './problems.ts';

/** The leader ends a deploy whose client is silent for 30 s. */
const RENEWAL_PERIOD_MS = 5_000;
const BUSY_PAUSE_MS = 500;
/** Enough to outlast an election. */
const ATTEMPTS_MAX = 4;

export type Stacks = Pick<
  RpcClient<StacksMethods>,
  'beginDeploy' | 'advanceDeploy' | 'submitDeploy' | 'listRevisions' | 'prepareImage'
>;

export interface TurnOptions {
  readonly stacks: Stacks;
  /** Unique to this deploy. */
  readonly token: string;
  readonly origin?: RevisionOrigin | undefined;
  /** How long the leader lets the deploy make no progress. 0: for ever. */
  readonly timeoutMs: number;
  /** Resolves early when the signal aborts. */
  readonly sleep: (durationMs: number, signal: AbortSignal) => Promise<void>;
  /** Called each time that another operation, or a migration, makes this deploy wait. Throw to give up. */
  readonly onBusy: (busy: BeginDeployResponse & { readonly busyWith: StackRevision }) => void;
}

/** The first phase of a deploy, in which its client holds the stack while it checks and uploads. */
export class DeployTurn {
  /** The revision to which a failure would roll back. */
  fallbackNumber: number | undefined;
  private readonly stack: string;
  private readonly options: TurnOptions;
  private readonly ended = new AbortController();
  private loss: Error | undefined;

  constructor(stack: string, options: TurnOptions) {
    this.stack = stack;
    this.options = options;
  }

  /** Waits for the stack. Resolves instead with a running deploy that has the same `command`, which is this one's. */
  async take(mayGoBack: boolean, commandOf: () => Promise<string>): Promise<Operation | undefined> {
    const { stacks, token, timeoutMs, origin, onBusy, sleep } = this.options;
    const request = { stack: this.stack, token, rollbackOnFailure: mayGoBack, timeoutMs, ...(origin && { origin }) };
    // It takes over from another deploy only once it knows that this is not its own.
    for (let waits = true, comparedId = ''; ; ) {
      const begun = await repeating(['unknown'], () => stacks.beginDeploy({ ...request, waits }, READ));
      const { busyWith, operation } = begun;
      if (busyWith === undefined) return this.hold(begun);
      if (operation?.kind === 'deploy' && operation.command !== undefined && operation.id !== comparedId) {
        if (operation.command === (await commandOf())) return operation;
        comparedId = operation.id;
      }
      if (!waits) {
        onBusy({ ...begun, busyWith });
        await sleep(BUSY_PAUSE_MS, this.ended.signal);
      }
      waits = false;
    }
  }

  /** Throws if the deploy was cancelled, or the leader has not heard from it for too long. */
  mustHold(): void {
    if (this.loss !== undefined) throw this.loss;
  }

  async submit(request: Omit<SubmitDeployRequest, 'stack' | 'token'>): Promise<SubmitDeployResponse> {
    const { stacks, token } = this.options;
    const response = await repeating(['unknown', 'unavailable'], () =>
      stacks.submitDeploy({ ...request, stack: this.stack, token }, READ),
    );
    this.ended.abort();
    return response;
  }

  /** Gives the stack up, or after `submit` only the wait for the verdict. The leader manages without this call. */
  async leave(error: string): Promise<void> {
    const step = this.ended.signal.aborted ? 'detached' : 'unchanged';
    this.ended.abort();
    await this.advance(step, error).catch(() => undefined);
  }

  private async hold({ operation, fallbackNumber }: BeginDeployResponse): Promise<undefined> {
    if (operation === undefined) {
      const problem = 'A manager of this cluster runs an older Skep. Upgrade it, or deploy with its own swarmctl.';
      await this.leave(problem);
      throw new DeployError([refused(problem)]);
    }
    this.fallbackNumber = fallbackNumber;
    void this.keepAlive();
  }

  private advance(step: 'renew' | 'unchanged' | 'detached', error = ''): Promise<unknown> {
    const { stacks, token } = this.options;
    return stacks.advanceDeploy({ stack: this.stack, token, step, file: '', error }, READ);
  }

  private async keepAlive(): Promise<void> {
    const { signal } = this.ended;
    while (this.loss === undefined) {
      await this.options.sleep(RENEWAL_PERIOD_MS, signal);
      if (signal.aborted) return;
      await this.advance('renew').catch((error: unknown) => {
        if (failedWith(error, 'aborted')) this.loss = error as Error;
      });
    }
  }
}

/** Newest first. */
export async function listRevisions(stacks: Stacks | undefined, stack: string): Promise<readonly StackRevision[]> {
  return (await stacks?.listRevisions({ stack }, READ))?.revisions ?? [];
}

/** For calls that have no effect when they are repeated. A write's outcome is unknown if the leader is lost. */
async function repeating<T>(codes: readonly string[], call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !codes.some((code) => failedWith(error, code))) throw error;
    }
  }
}
