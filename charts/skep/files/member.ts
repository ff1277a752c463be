// A sidecar that joins the pod's manager or worker to the cluster. Each pass starts from the current state, so it is
// safe to kill at any time. Tokens are passed through the environment and never printed.
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';

/** The retry interval while waiting for something to become available. */
const RETRY_MS = 2_000;
/** The resync interval: how soon a token from "swarmctl join-token --rotate" reaches the Secret. */
const LOOK_AGAIN_MS = 5 * 60_000;
const API_TIMEOUT_MS = 10_000;
/** Longer than swarmctl's join timeout. */
const SWARMCTL_TIMEOUT_MS = 100_000;

/** Where Kubernetes mounts the pod's service account. */
const ACCOUNT_TOKEN_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/token';
/** The token Secret, as mounted in a worker pod. */
const WORKER_TOKEN_FILE = '/run/tokens/worker';

interface Tokens {
  readonly manager: string;
  readonly worker: string;
}

const setting = (name: string): string => process.env[name] ?? '';
/** Addresses (host:port) to join through: one name that resolves to all managers, or a list. */
const managers = setting('MANAGER_ADDRESSES').split(',');
/** host:port of this manager; empty for a worker. */
const ownAddress = setting('OWN_ADDRESS');
/** Whether this is pod 0 of the StatefulSet. There is never more than one. */
const mayBegin = /^[^.]+-0\./.test(ownAddress);
const hasIdentity = (): boolean => existsSync(`${setting('SKEP_STATE_DIR')}/node.json`);

async function swarmctl(args: readonly string[], token = ''): Promise<string> {
  const environment = { ...process.env, SKEP_JOIN_TOKEN: token };
  const options = { env: environment, timeout: SWARMCTL_TIMEOUT_MS };
  return (await promisify(execFile)('swarmctl', args, options)).stdout.trim();
}

/** Reads or updates the token Secret. Uses the API directly, because a mounted Secret can be minutes out of date. */
async function tokenSecret(change?: Tokens): Promise<Tokens> {
  const response = await fetch(setting('TOKEN_SECRET_URL'), {
    method: change === undefined ? 'GET' : 'PATCH',
    headers: {
      authorization: `Bearer ${readFileSync(ACCOUNT_TOKEN_FILE, 'utf8').trim()}`,
      'content-type': 'application/merge-patch+json',
    },
    body: change === undefined ? null : JSON.stringify({ stringData: change }),
    signal: AbortSignal.timeout(API_TIMEOUT_MS),
  });
  if (!response.ok) throw new Error(`the Kubernetes API returned ${response.status} for the token Secret`);
  const { data } = (await response.json()) as { data?: Partial<Tokens> };
  const decode = (text = ''): string => Buffer.from(text, 'base64').toString();
  return { manager: decode(data?.manager), worker: decode(data?.worker) };
}

/** Creates a cluster only if no tokens were ever stored, so a first manager that lost its disk rejoins the others. */
async function tendManager(): Promise<void> {
  const published = await tokenSecret();
  if (!hasIdentity()) {
    if (published.manager !== '') {
      await swarmctl(['join', '--advertise-addr', ownAddress, ...managers], published.manager);
      say('This manager has joined the cluster.');
    } else if (mayBegin) {
      const pools = setting('ADDRESS_POOLS').split(',').filter(Boolean);
      const flags = pools.flatMap((pool) => ['--address-pool', pool]);
      const reservedRange = setting('RESERVED_RANGE');
      if (reservedRange !== '') flags.push('--reserved-range', reservedRange);
      // The output contains a token, so it must not be logged.
      await swarmctl(['init', '--advertise-addr', ownAddress, ...flags]);
      say('This manager has created a new cluster.');
    } else {
      throw new Error('waiting for the first manager to create the cluster');
    }
  }
  const manager = await swarmctl(['join-token', '--quiet', 'manager']);
  const worker = await swarmctl(['join-token', '--quiet', 'worker']);
  if (manager !== published.manager || worker !== published.worker) await tokenSecret({ manager, worker });
}

async function tendWorker(): Promise<void> {
  if (hasIdentity()) return;
  if (!existsSync(WORKER_TOKEN_FILE)) throw new Error('waiting for the join token');
  await swarmctl(['join', ...managers], readFileSync(WORKER_TOKEN_FILE, 'utf8').trim());
  say('This worker has joined the cluster.');
}

let lastSaid = '';
/** Logs a message unless it repeats the previous one, and redacts any tokens. */
function say(text: string): void {
  if (text !== lastSaid) console.log(text.replaceAll(/SWMTKN-[\w-]+/g, 'SWMTKN-…'));
  lastSaid = text;
}

for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(0));
for (;;) {
  try {
    await (ownAddress === '' ? tendWorker() : tendManager());
    await pause(LOOK_AGAIN_MS);
  } catch (error) {
    const { stderr, message } = error as Error & { stderr?: string };
    say(`Not ready yet: ${stderr?.trim() || message}`);
    await pause(RETRY_MS);
  }
}
