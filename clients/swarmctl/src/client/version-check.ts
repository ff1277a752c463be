// swarmctl and the managers may be one release apart. Beyond that, each drops or misreads what the other sends.
import { type Cluster, type ControlMethods, services } from '@skep/contracts';
import type { RpcClient } from '@skep/ports';
import { FEATURE_LEVEL_SUPPORTED, PREVIOUS_RELEASE } from '@skep/store';
import { CliError } from '../cli/cli-error.ts';

/** Any manager answers from its own memory. */
const DEADLINE_MS = 10_000;

/** Calls that do not wait for the version check: reads, and a deploy's start, which changes nothing and expires. */
const SENT_AT_ONCE = /^(get|list|beginDeploy)/;

interface Clients {
  client<Methods>(service: string): RpcClient<Methods>;
}

type Call = (...args: unknown[]) => unknown;

/** Wraps clients so that unary calls throw CliError if the cluster is too old or too new. Writes wait for the check. */
export function withVersionCheck(clients: Clients): Clients {
  let checked: Promise<void> | undefined;
  const check = (): Promise<void> =>
    (checked ??= clients
      .client<ControlMethods>('Control')
      .getCluster({ stale: true }, { deadlineMs: DEADLINE_MS })
      // The command's own call meets the same error, and knows what it means.
      .then(mustFit, () => undefined));
  const guard = (service: string, name: string, call: Call): Call => {
    const { requestStream, responseStream } = services[service]?.[name] ?? {};
    // "swarmctl version" asks for the manager's status, and must work with a manager of any version.
    if (requestStream === true || responseStream === true || name === 'getManagerStatus') return call;
    if (!SENT_AT_ONCE.test(name)) return (...args) => check().then(() => call(...args));
    return (...args) => {
      const result = Promise.resolve(call(...args));
      return Promise.allSettled([result, check()])
        .then(check)
        .then(() => result);
    };
  };
  return {
    client: <Methods>(service: string) => {
      const calls = Object.entries(clients.client(service));
      return Object.fromEntries(calls.map(([name, call]) => [name, guard(service, name, call)])) as RpcClient<Methods>;
    },
  };
}

function mustFit({ cluster: { featureLevel } }: { readonly cluster: Cluster }): void {
  const { version } = PREVIOUS_RELEASE;
  if (featureLevel < PREVIOUS_RELEASE.featureLevel) {
    throw new CliError(
      'failed',
      `A manager of this cluster is older than Skep ${version}, so nothing was changed. ` +
        `Either upgrade the cluster to ${version} first, with the swarmctl of ${version}, ` +
        'or stop all managers, install this version on every machine, and start them again. ' +
        'Containers keep running either way.',
    );
  }
  if (featureLevel > FEATURE_LEVEL_SUPPORTED + 1) {
    throw new CliError('failed', "This swarmctl is too old for the cluster. Install that of the managers' version.");
  }
}
