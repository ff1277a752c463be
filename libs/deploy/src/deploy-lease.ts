import type {
  BeginDeployResponse,
  DeployStep,
  RevisionOrigin,
  StackRevision,
  StacksMethods,
  WrittenServices,
} from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { READ } from './control/control.ts';
import { failedWith } from './control/failed-call.ts';
import { toRevisionVariables, type VariableUse } from './variables.ts';

/** A lease lasts 30 s. */
const RENEWAL_PERIOD_MS = 5_000;
const BUSY_PAUSE_MS = 500;
/** Enough to outlast an election. */
const ATTEMPTS_MAX = 4;

export type Stacks = Pick<RpcClient<StacksMethods>, 'beginDeploy' | 'advanceDeploy' | 'listRevisions' | 'prepareImage'>;

/** How a deploy enters its stack's history. */
export interface RevisionOptions {
  readonly stacks: Stacks;
  /** Unique to this deploy. */
  readonly token: string;
  /** The resolved Compose file, if there is one. The content of secrets is removed from it here. */
  readonly file?: object;
  /** The variables that went into that file. */
  readonly variables?: readonly VariableUse[];
  readonly origin?: RevisionOrigin | undefined;
  /** The digests of the deploy's standing warnings. Called once everything is written. */
  readonly warningDigests?: () => readonly string[];
  readonly rollbackOnFailure: boolean;
  /** How long the leader lets the deploy make no progress. 0: for ever. */
  readonly timeoutMs: number;
  /** Resolves early when the signal aborts. */
  readonly sleep: (durationMs: number, signal: AbortSignal) => Promise<void>;
  /** Called each time that another deploy, or its migration, makes this one wait. Throw to give up. */
  readonly onBusy: (other: StackRevision, migration?: string) => void;
  /** Gets the stack's newest revision after each step, and the one to which a rollback would return. */
  readonly onRevision?: (newest: StackRevision, fallbackNumber: number | undefined) => void;
  /** Called if the deploy has changed nothing, and the 5xx answers that failed the newest revision continue. */
  readonly onLastingFailure?: (failed: StackRevision) => void;
}

/** Keeps other deploys of a stack waiting, and reports this one's steps to the leader. */
export class DeployLease {
  readonly fallbackNumber: number | undefined;
  private readonly stack: string;
  private readonly options: RevisionOptions;
  private readonly ended = new AbortController();
  private loss: Error | undefined;

  private constructor(stack: string, options: RevisionOptions, begun: BeginDeployResponse) {
    this.stack = stack;
    this.options = options;
    this.fallbackNumber = begun.fallbackNumber;
    void this.keepRenewed();
  }

  /** Waits for the stack's turn. */
  static async take(stack: string, options: RevisionOptions): Promise<DeployLease> {
    const { stacks, token, rollbackOnFailure, timeoutMs, origin } = options;
    for (;;) {
      const request = { stack, token, rollbackOnFailure, timeoutMs, ...(origin && { origin }) };
      const begun = await repeating(['unknown'], () => stacks.beginDeploy(request, READ));
      if (begun.busyWith === undefined) return new DeployLease(stack, options, begun);
      options.onBusy(begun.busyWith, begun.migration);
      await options.sleep(BUSY_PAUSE_MS, new AbortController().signal);
    }
  }

  /** Throws if another deploy may have begun, because the leader has not heard from this one for too long. */
  mustHold(): void {
    if (this.loss !== undefined) throw this.loss;
  }

  /** Returns the revision, which the leader judges from here on. */
  markApplied(written: WrittenServices): Promise<StackRevision | undefined> {
    return repeating(['unknown', 'unavailable'], () => this.advance('applied', '', written));
  }

  /** If the leader cannot be told, it judges the deploy itself when the lease has run out. */
  async end(step: Exclude<DeployStep, 'renew' | 'applied' | 'succeeded'>, error = ''): Promise<void> {
    if (this.ended.signal.aborted) return;
    this.ended.abort();
    await this.advance(step, error).catch(() => undefined);
  }

  private async advance(step: DeployStep, error = '', written?: WrittenServices): Promise<StackRevision | undefined> {
    const { stacks, token, onRevision, onLastingFailure, warningDigests, variables } = this.options;
    const file = step === 'applied' || step === 'failed' ? recordedFile(this.options.file) : '';
    const applied = written && { written, warnings: { items: warningDigests?.() ?? [] } };
    const names = variables && step !== 'renew' && { variables: toRevisionVariables(variables) };
    const request = { stack: this.stack, token, step, file, error, ...applied, ...names };
    const { newest, stillFails } = await stacks.advanceDeploy(request, READ);
    if (newest === undefined || step === 'renew') return newest;
    if (stillFails === true) onLastingFailure?.(newest);
    if (step !== 'unchanged') onRevision?.(newest, this.fallbackNumber);
    return newest;
  }

  private async keepRenewed(): Promise<void> {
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

/** The IDs of the secrets and configs that a rollback of the stack may need. */
export async function listRetainedFiles(stacks: Stacks | undefined, stack: string): Promise<ReadonlySet<string>> {
  return new Set((await listRevisions(stacks, stack)).flatMap(({ fileIds }) => fileIds));
}

/** Newest first. */
export async function listRevisions(stacks: Stacks | undefined, stack: string): Promise<readonly StackRevision[]> {
  return (await stacks?.listRevisions({ stack }, READ))?.revisions ?? [];
}

/** The file must fit in one request. */
const FILE_LENGTH_MAX = 1024 * 1024;

function recordedFile(file: object | undefined): string {
  if (file === undefined) return '';
  const { secrets } = file as { readonly secrets?: Readonly<Record<string, object | null>> };
  const withoutContent = Object.entries(secrets ?? {}).map(([name, secret]) => {
    const { content: _, ...rest } = { content: '', ...secret };
    return [name, rest] as const;
  });
  const json = JSON.stringify({ ...file, ...(secrets && { secrets: Object.fromEntries(withoutContent) }) });
  return json.length <= FILE_LENGTH_MAX ? json : '';
}

async function repeating<T>(codes: readonly string[], call: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await call();
    } catch (error) {
      if (attempt === ATTEMPTS_MAX || !codes.some((code) => failedWith(error, code))) throw error;
    }
  }
}
