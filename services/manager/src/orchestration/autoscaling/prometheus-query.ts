import type { QueryAnswer } from '@skep/orchestration';
import { HttpError } from '@skep/ports';
import { httpClient } from '../../http-client.ts';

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
  try {
    const { status, body } = await httpClient({
      url: `${baseUrl.replace(/\/+$/, '')}/api/v1/query?${new URLSearchParams({ query }).toString()}`,
      method: 'GET',
      headers: { accept: 'application/json' },
      responseBytesMax: ANSWER_BYTES_MAX,
      // Prometheus usually runs in the cluster, which a proxy to the internet cannot reach.
      direct: 'private',
      ...options,
    });
    return readAnswer(status, body);
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
    return failed(`${hostOf(baseUrl)} could not be queried: ${error.message}`);
  }
}

/** Exported for tests: what an answer with this status and text comes to. */
export function readAnswer(status: number, text: string): QueryAnswer {
  const failed = (reason: string): QueryAnswer => ({ kind: 'failed', reason });
  if (status >= 300 && status < 400) return failed(`the server redirects (status ${status}), which is not followed`);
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

/** Without what may stand in front of it: a URL may hold a password. */
function hostOf(url: string): string {
  return URL.canParse(url) ? new URL(url).host : 'Prometheus';
}
