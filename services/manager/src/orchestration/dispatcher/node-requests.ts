import type { NodeAnswer, NodeInquiry } from '@skep/contracts';
import { type Clock, type Random, RpcError } from '@skep/ports';
import type { NodeSession } from './node-session.ts';

/** The limit on pending requests per node. An operator needs one or two, so more indicate a mistake. */
const QUESTIONS_MAX = 16;

interface OpenQuestion {
  readonly session: NodeSession;
  readonly answered: PromiseWithResolvers<NodeAnswer>;
}

/** The leader's pending requests to nodes, sent over their sessions. */
export class NodeRequests {
  private readonly clock: Clock;
  private readonly random: Random;
  private readonly open = new Map<string, OpenQuestion>();

  constructor(dependencies: { readonly clock: Clock; readonly random: Random }) {
    this.clock = dependencies.clock;
    this.random = dependencies.random;
  }

  /** Rejects with an RpcError if the session ends, the deadline passes or the caller cancels before the response. */
  async ask(session: NodeSession, inquiry: NodeInquiry, deadlineMs: number, signal: AbortSignal): Promise<NodeAnswer> {
    const { nodeId } = session;
    if ([...this.open.values()].filter((question) => question.session === session).length >= QUESTIONS_MAX) {
      throw new RpcError(
        'resource-exhausted',
        `Node ${nodeId} already has ${QUESTIONS_MAX} pending requests. Try again later.`,
      );
    }
    const questionId = this.random.objectId();
    const question = { session, answered: Promise.withResolvers<NodeAnswer>() };
    this.open.set(questionId, question);
    const over = new AbortController();
    const stop = AbortSignal.any([over.signal, session.signal, signal]);
    const silence = this.clock.sleep(deadlineMs, stop).then((): never => {
      if (signal.aborted) throw new RpcError('cancelled', 'The caller cancelled the request.');
      if (session.signal.aborted)
        throw new RpcError('unavailable', `Node ${nodeId} lost its session before it answered.`);
      throw new RpcError('deadline-exceeded', `Node ${nodeId} did not answer within ${deadlineMs} ms.`);
    });
    try {
      session.ask({ questionId, deadlineMs, inquiry });
      return await Promise.race([question.answered.promise, silence]);
    } finally {
      this.open.delete(questionId);
      over.abort();
      // The timeout rejects after losing the race too, which must not become an unhandled rejection.
      silence.catch(() => undefined);
    }
  }

  /** Handles a node's response. It is dropped if the request is no longer pending or was sent to another session. */
  answer(session: NodeSession, answer: NodeAnswer): void {
    const question = this.open.get(answer.questionId);
    if (question?.session === session) question.answered.resolve(answer);
  }
}
