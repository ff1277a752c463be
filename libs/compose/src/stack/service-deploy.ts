import type { DocumentPath } from '../document-path.ts';
import { present } from '../values/parsed.ts';
import type { NormalService } from './stack-document.ts';
import type { Report } from './stack-report.ts';

type Deploy = NonNullable<NormalService['deploy']>;
type RestartPolicy = NonNullable<Deploy['restart_policy']>;

const CONDITIONS: Readonly<Record<string, RestartPolicy['condition']>> = {
  no: 'none',
  always: 'any',
  'unless-stopped': 'any',
};

/**
 * A service's `deploy`, with the single-host keys (`scale`, `restart`, `mem_limit` and so on) as its defaults.
 * `isAwaited` says that another service waits for it to complete.
 */
export function toDeploy(given: NormalService, isAwaited: boolean, report: Report): Deploy {
  const impliesJob = given.schedule !== undefined && given.deploy?.mode === undefined;
  const service: NormalService = impliesJob ? { ...given, deploy: { ...given.deploy, mode: 'replicated-job' } } : given;
  const { replicas: _, ...deploy } = service.deploy ?? {};
  const policy = toRestartPolicy(service, report);
  const isJob = deploy.mode?.endsWith('-job') === true;
  const [isMigration, runsOnce] = [isAwaited && !isJob, service['x-run-once'] === true && !isJob];
  const ends = impliesJob || ((isMigration || runsOnce) && service.restart === undefined);
  // With `x-run-once`, "restart: always" becomes an explicit condition, so that validation refuses the contradiction.
  const restart = ends ? withoutRestarts(policy) : runsOnce ? { condition: 'any' as const, ...policy } : policy;
  if (isMigration && (restart?.condition ?? 'any') === 'any') {
    report.warn([], 'is restarted after every exit, but another service waits for it to complete. Set restart: "no".');
  }
  return {
    ...deploy,
    ...present('replicas', toReplicas(service, report)),
    ...present('resources', toResources(service, report)),
    ...present('restart_policy', restart),
    ...present('placement', deploy.placement && toPlacement(deploy.placement, report)),
  };
}

/** As in Compose, work that ends is retried only if the file asks for that. */
function withoutRestarts(policy: RestartPolicy | undefined): RestartPolicy {
  return { condition: policy === undefined ? 'none' : 'on-failure', ...policy };
}

/** The value under `deploy` if there is one, or else that of the single-host key. */
function prefer<T>(
  [path, own]: readonly [DocumentPath, T | undefined],
  [key, older]: readonly [string, T | undefined],
  report: Report,
): T | undefined {
  if (older === undefined) return own;
  if (own === undefined) report.move([key], ['deploy', ...path]);
  else if (String(own) !== String(older)) report.ignore([key], `deploy.${path.join('.')} overrides it`);
  return own ?? older;
}

function toReplicas({ deploy = {}, scale, schedule }: NormalService, report: Report): number | undefined {
  const replicas = prefer([['replicas'], deploy.replicas], ['scale', scale], report);
  if (replicas === 0 && schedule !== undefined) {
    report.warn(
      ['deploy', 'replicas'],
      'is 0, so the schedule runs nothing. To keep Compose from starting a job, use profiles.',
    );
  }
  if (replicas === undefined || deploy.mode?.startsWith('global') !== true) return replicas;
  report.ignore(['deploy', 'replicas'], `A ${deploy.mode} service runs one task per node`);
  return undefined;
}

function toResources(service: NormalService, report: Report): Deploy['resources'] {
  const { resources } = service.deploy ?? {};
  const { limits, reservations } = resources ?? {};
  const at = ['resources', 'limits'];
  const pids = prefer([[...at, 'pids'], limits?.pids], ['pids_limit', service.pids_limit], report);
  const limited = {
    ...present('cpus', prefer([[...at, 'cpus'], limits?.cpus], ['cpus', service.cpus], report)),
    ...present('memory', prefer([[...at, 'memory'], limits?.memory], ['mem_limit', service.mem_limit], report)),
    ...present('pids', pids === -1 ? 0 : pids),
  };
  const memory = prefer(
    [['resources', 'reservations', 'memory'], reservations?.memory],
    ['mem_reservation', service.mem_reservation],
    report,
  );
  const changes = {
    ...(Object.keys(limited).length === 0 ? {} : { limits: limited }),
    ...(memory === undefined ? {} : { reservations: { ...reservations, memory } }),
  };
  return Object.keys(changes).length === 0 ? resources : { ...resources, ...changes };
}

function toRestartPolicy({ deploy = {}, restart }: NormalService, report: Report): RestartPolicy | undefined {
  const given = deploy.restart_policy;
  const own = given && { ...given, ...present('condition', CONDITIONS[given.condition ?? '']) };
  if (restart === undefined) return own;
  const [, word, attempts] = /^(no|false|always|unless-stopped|on-failure)(?::(\d+))?$/.exec(restart.trim()) ?? [];
  if (word === undefined) {
    report.ignore(['restart'], 'Expected no, always, unless-stopped or on-failure[:ATTEMPTS]');
    return own;
  }
  const condition = word === 'on-failure' ? word : (CONDITIONS[word] ?? 'none');
  if (own?.condition !== undefined) {
    if (own.condition !== condition) report.ignore(['restart'], 'deploy.restart_policy.condition overrides it');
    return own;
  }
  if (condition === 'any') {
    if (deploy.mode?.endsWith('-job') === true) report.ignore(['restart'], 'A job does not restart after it succeeds');
    // Restarting on any exit is the default for services, so it needs no policy.
    return own;
  }
  return { condition, ...present('max_attempts', attempts === undefined ? undefined : Number(attempts)), ...own };
}

/** Docker accepts any preference, and skips those that name no label. */
function toPlacement(placement: NonNullable<Deploy['placement']>, report: Report): Deploy['placement'] {
  const preferences = report.flatMap(['deploy', 'placement', 'preferences'], placement.preferences ?? [], (one, at) => {
    if (/^(node|engine)\.labels\./i.test(one.spread)) return [one];
    report.ignore(at, 'Only a node or engine label can be a preference. The spread strategy spreads over nodes');
    return [];
  });
  return { ...placement, preferences };
}
