import { randomBytes } from 'node:crypto';
import { messageOf } from '@skep/base';
import { exchange } from './exchange.ts';

const CHECK_DEADLINE_MS = 5_000;

/**
 * Asks for a made-up challenge, as the authority will. Returns why the cluster's proxy did not answer, or undefined.
 * The reason never quotes the response, which may come from a server that the route's author must not read.
 */
export async function checkHost(host: string, thumbprint: string, signal: AbortSignal): Promise<string | undefined> {
  const token = randomBytes(32).toString('base64url');
  try {
    const url = `http://${host}/.well-known/acme-challenge/${token}`;
    const { status, body } = await exchange(url, { method: 'GET', deadlineMs: CHECK_DEADLINE_MS, signal });
    if (status === 200 && body.trimEnd() === `${token}.${thumbprint}`) return undefined;
    return `another server answers, with status ${status}`;
  } catch (error) {
    const { code, syscall } = error as NodeJS.ErrnoException;
    if (syscall === 'getaddrinfo') return code === 'ENOTFOUND' ? 'the name has no address' : 'the DNS lookup failed';
    return messageOf(error);
  }
}
