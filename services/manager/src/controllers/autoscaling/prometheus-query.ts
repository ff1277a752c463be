import { messageOf } from '@skep/base';
import type { QueryAnswer } from '@skep/orchestration';

/** An answer is one number; even of many series it is not long. */
const ANSWER_BYTES_MAX = 1024 * 1024;
/** What Prometheus says of an error may be long; its beginning says what is wrong. */
const ERROR_LENGTH_MAX = 200;

/**
 * Asks Prometheus, or what speaks its HTTP API, for one number as of now. Several series count together. Never rejects:
 * what goes wrong is the answer, in words.
 */
export async function queryPrometheus(
  baseUrl: string,
  query: string,
  options: { readonly deadlineMs: number; readonly signal: AbortSignal },
): Promise<QueryAnswer> {
  const failed = (reason: string): QueryAnswer => ({ kind: 'failed', reason });
  const deadline = AbortSignal.timeout(options.deadlineMs);
  try {
    const response = await fetch(
      `${baseUrl.replace(/\/+$/, '')}/api/v1/query?${new URLSearchParams({ query }).toString()}`,
      {
        headers: { accept: 'application/json' },
        redirect: 'error',
        signal: AbortSignal.any([options.signal, deadline]),
      },
    );
    return readAnswer(response.status, await readText(response));
  } catch (error) {
    if (deadline.aborted) return failed(`${hostOf(baseUrl)} did not answer within ${options.deadlineMs / 1000} s`);
    return failed(`${hostOf(baseUrl)} could not be queried: ${causeOf(error)}`);
  }
}

/** Exported for tests: what an answer with this status and text comes to. */
export function readAnswer(status: number, text: string): QueryAnswer {
  const failed = (reason: string): QueryAnswer => ({ kind: 'failed', reason });
  let body: AnswerJson;
  try {
    body = (JSON.parse(text) as AnswerJson | null) ?? {};
  } catch {
    return failed(`the response (status ${status}) is not from Prometheus`);
  }
  if (body.status !== 'success') {
    const reason = typeof body.error === 'string' ? body.error : `status ${status}`;
    return failed(`Prometheus rejected the query: ${reason.slice(0, ERROR_LENGTH_MAX)}`);
  }
  const { resultType, result } = body.data ?? {};
  const values = valuesOf(resultType, result);
  if (values === undefined) return failed(`it returned a ${resultType ?? 'result'} instead of a number`);
  if (values.length === 0) return failed('it returned no series');
  const value = values.reduce((sum, one) => sum + one, 0);
  if (!Number.isFinite(value) || value < 0) return failed(`it returned ${value} instead of a number of 0 or more`);
  return { kind: 'value', value };
}

interface AnswerJson {
  readonly status?: unknown;
  readonly error?: unknown;
  readonly data?: { readonly resultType?: string; readonly result?: unknown };
}

/** Undefined for a result that is no number: a string, or a range of time. */
function valuesOf(resultType: string | undefined, result: unknown): readonly number[] | undefined {
  if (!Array.isArray(result)) return undefined;
  if (resultType === 'scalar') return [Number(result[1])];
  if (resultType !== 'vector') return undefined;
  return result.map((series: { readonly value?: readonly unknown[] } | null) => Number(series?.value?.[1]));
}

async function readText(response: Response): Promise<string> {
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > ANSWER_BYTES_MAX) throw new Error(`the response is longer than ${ANSWER_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

/** Without what may stand in front of it: a URL may hold a password. */
function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).host : 'Prometheus';
}

function causeOf(error: unknown): string {
  const { cause } = error as { readonly cause?: unknown };
  const deepest = cause instanceof Error ? cause : error;
  return messageOf(deepest).slice(0, ERROR_LENGTH_MAX);
}
