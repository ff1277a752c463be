import { signal } from '@preact/signals';
import { LOGIN_PATH } from '@skep/dashboard-model';
import { forgetCluster } from './cluster.ts';
import { call, keepConnected } from './socket.ts';

/** Unlike a cookie, local storage is not shared with the services on the manager's other ports. */
const TOKEN_KEY = 'skep-session';

/** Why the page has no session; undefined while it has one, or is getting one. */
export const loggedOutReason = signal<string | undefined>(undefined);

/** Why the login link was refused, if an earlier session goes on instead. */
export const linkRefusal = signal('');

let disconnect = (): void => undefined;

/** Uses the login link in the address, or else the stored session. */
export async function startSession(): Promise<void> {
  const linkToken = /^#login=([\w-]+)$/.exec(location.hash)?.[1];
  let refusal = '';
  if (linkToken !== undefined) {
    history.replaceState(null, '', location.pathname + location.search);
    refusal = await logIn(linkToken);
  }
  disconnect();
  forgetCluster();
  const token = localStorage.getItem(TOKEN_KEY);
  loggedOutReason.value = token === null ? refusal : undefined;
  linkRefusal.value = refusal;
  if (token !== null) disconnect = keepConnected(token, () => endSession(refusal || 'Your session has ended.'));
}

export async function logOut(): Promise<void> {
  // The manager may close the socket before it answers, and without a manager the token can still be forgotten.
  await call('logOut', {}).catch(() => undefined);
  endSession('You have logged out.');
}

/** Returns why it failed, or an empty string. */
async function logIn(token: string): Promise<string> {
  try {
    const response = await fetch(LOGIN_PATH, { method: 'POST', body: JSON.stringify({ token }) });
    const body = (await response.json()) as { readonly token?: string; readonly message?: string };
    if (body.token !== undefined) localStorage.setItem(TOKEN_KEY, body.token);
    return body.message ?? '';
  } catch {
    return 'The manager cannot be reached. Open the link again.';
  }
}

function endSession(reason: string): void {
  disconnect();
  forgetCluster();
  localStorage.removeItem(TOKEN_KEY);
  sessionStorage.clear();
  loggedOutReason.value = reason;
}
