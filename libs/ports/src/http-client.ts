export interface HttpRequest {
  /** A user name and password in it are sent as basic authentication. */
  readonly url: string;
  readonly method: 'GET' | 'HEAD' | 'POST' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  /** A longer response is an error. Without it, the response's body is not read. */
  readonly responseBytesMax?: number;
  /** Roots in PEM to trust instead of those of Node.js, or `any` to accept every certificate. */
  readonly trust?: readonly string[] | 'any';
  /** Which hosts are reached without the environment's proxy, besides loopback and those in NO_PROXY. */
  readonly direct?: 'private' | 'all';
  /** For the whole exchange, from the DNS lookup to the end of the body. */
  readonly deadlineMs: number;
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  /** By lower-case name. The values of a repeated header are joined with commas. */
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
}

/** Sends one request to a server outside the cluster's API. Follows no redirect, repeats nothing, throws HttpError. */
export type HttpClient = (request: HttpRequest) => Promise<HttpResponse>;

export type HttpFailure = 'unknown-host' | 'untrusted' | 'other';

/** Its message is a phrase for users. It quotes neither a URL nor a response, because those can hold secrets. */
export class HttpError extends Error {
  override readonly name = 'HttpError';
  readonly failure: HttpFailure;
  /** The IP address that could not be reached, if it is known. */
  readonly address: string | undefined;

  constructor(message: string, failure: HttpFailure = 'other', address?: string) {
    super(message);
    this.failure = failure;
    this.address = address;
  }
}
