import type { NodeAnswer, NodeInquiry } from '@skep/contracts';
import { type Clock, type Random, RpcError } from '@skep/ports';
import type { NodeSession } from './node-session.ts';

/** Questions under way at one node. An operator asks one or two; more are somebody's mistake. */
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

  constructor(parts: { readonly clock: Clock; readonly random: Random }) {
    this.clock = parts.clock;
    this.random = parts.random;
  }

  /** Rejects with an RpcError when there is no answer: the session ends, the time is over, the caller went away. */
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
      // Lost the race: nobody waits for it any more.
      silence.catch(() => undefined);
    }
  }

  /** Takes a node's answer. One that nobody waits for any more, or that another node was asked for, is dropped. */
  answer(session: NodeSession, answer: NodeAnswer): void {
    const question = this.open.get(answer.questionId);
    if (question?.session === session) question.answered.resolve(answer);
  }
}
