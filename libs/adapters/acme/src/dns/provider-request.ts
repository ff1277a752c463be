import { AcmeError, type HttpClient, HttpError, type HttpRequest, type HttpResponse } from '@skep/ports';

const REQUEST_DEADLINE_MS = 30_000;

/** Throws AcmeError if there is no response. */
export async function askProvider(http: HttpClient, request: Omit<HttpRequest, 'deadlineMs'>): Promise<HttpResponse> {
  const headers = { 'content-type': 'application/json', ...request.headers };
  try {
    return await http({ ...request, headers, deadlineMs: REQUEST_DEADLINE_MS });
  } catch (error) {
    if (!(error instanceof HttpError)) throw error;
    const reason = request.signal.aborted ? 'no answer in time' : error.message;
    throw new AcmeError(`The leader cannot reach the DNS provider: ${reason}. Check --dns-provider and the network.`);
  }
}
