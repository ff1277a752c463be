import { readFileSync } from 'node:fs';
import type { ServiceSpec } from '@skep/contracts';
import { changesOf, emptyServiceSpec, normaliseServiceSpec, validateServiceSpec } from '@skep/objects';
import { aNetwork } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { DockerError } from '../docker-error.ts';
import { NetworkIndex } from './network.ts';
import { formatServiceSpec, parseServiceSpec, parseServiceUpdate } from './service-spec.ts';

const DEFAULT = aNetwork({ spec: { annotations: { name: 'default' } } });
const networks = new NetworkIndex([DEFAULT]);
const request = () => JSON.parse(readFileSync(new URL('golden/service-request.json', import.meta.url), 'utf8'));
const shown = (spec: ServiceSpec) => JSON.parse(JSON.stringify(formatServiceSpec(spec, networks)));
const updated = (spec: ServiceSpec, body: unknown, apiMinor = 47) =>
  parseServiceUpdate(body, spec, { networks, apiMinor }).value;
const FULL = normaliseServiceSpec(parseServiceSpec(request()).value);
const PLAIN = normaliseServiceSpec(emptyServiceSpec('web', 'nginx'));

type Edit = readonly [path: string, value: unknown];

function edited<T>(object: T, edits: readonly Edit[]): T {
  const copy = structuredClone(object);
  for (const [path, value] of edits) {
    const keys = path.split('.');
    type Part = { [key: string]: Part } | undefined;
    const parent = keys.slice(0, -1).reduce<Part>((at, key) => at?.[key], copy as Part);
    if (typeof parent !== 'object' || parent === null) continue;
    if (value === undefined) delete parent[keys.at(-1) ?? ''];
    else parent[keys.at(-1) ?? ''] = structuredClone(value) as Part;
  }
  return copy;
}

function pathsOf(value: unknown, prefix = ''): string[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, one]) => [prefix + key, ...pathsOf(one, `${prefix}${key}.`)]);
}

/** Every field of a service that Docker cannot express. */
const SKEP_ONLY: readonly Edit[] = [
  ['task.container.shmSizeBytes', 1024],
  ['task.container.privileged', true],
  ['task.container.awaitAttach', true],
  ['task.container.devices', { mappings: [], requests: [], cgroupRules: ['c 189:* rmw'] }],
  ['task.container.security.appArmor', { mode: 'custom', profile: 'mine' }],
  ['task.container.mounts.1.existingVolume', true],
  ['task.resources.swapBytes', -1],
  ['task.resources.swappiness', 10],
  ['task.placement.affinities', [{ weight: 5, node: '', service: 'db', domain: '' }]],
  ['task.placement.strategy', 'binpack'],
  ['task.placement.priority', 9],
  ['task.fenceAfterMs', 30_000],
  ['update.progressDeadlineMs', 1_234],
  ['update.canary', 1],
  ['rollback.progressDeadlineMs', 0],
  ['endpoint.ports.0.hostAddress', '127.0.0.1'],
  ['endpoint.ports.0.proxyProtocol', 'v2'],
  ['endpoint.ports.1.hostInterface', 'eth1'],
  ['endpoint.sessionAffinity', 'client-address'],
  ['endpoint.weightLabel', 'weight'],
  ['endpoint.canaryPercent', 10],
  ['dependsOn', { services: [{ service: 'db', condition: 'healthy' }] }],
  ['disruption', { maxUnavailable: 1 }],
  ['onNodeDown', { action: 'keep' }],
  ['rebalance', 'off'],
  ['backups', { items: [{ volume: 'data', method: 'dump', dumpCommand: ['pg_dump'], restoreCommand: [] }] }],
  ['autoscale', { minReplicas: 1, maxReplicas: 9, cpuPercent: 50 }],
];

/** Values that Docker shows in another form, or not at all. */
const LOSSY: readonly Edit[] = [
  ['task.container.dns', { nameservers: [], search: [], options: [] }],
  [
    'task.container.health',
    { test: [], intervalMs: 0, timeoutMs: 0, startPeriodMs: 0, retries: 0, startIntervalMs: 0 },
  ],
  ['task.container.files.secrets.0.target', ''],
  ['task.container.files.secrets.0.mode', undefined],
  ['task.container.mounts.0.nonRecursive', false],
  ['task.container.mounts.2.tmpfsMode', 0],
  ['task.container.security.labelOptions', ['level:a', 'disable', 'level:b']],
  ['task.container.security', { noNewPrivileges: false, labelOptions: [] }],
  ['task.container.stopGracePeriodMs', 9_007_199_254_741],
  ['task.container.labels', JSON.parse('{"__proto__":"a","constructor":""}')],
  ['task.resources.limits', { nanoCpus: 0, memoryBytes: 0, pids: 0 }],
  ['task.resources', {}],
  ['task.logDriver', { name: '', options: {} }],
  ['task.placement.platforms', [{ os: 'linux', architecture: 'x86_64' }]],
  ['task.networks', [{ target: DEFAULT.id, aliases: [] }]],
  ['task.networks', [{ target: 'host', aliases: [] }]],
  ['update.monitorMs', 0],
  ['mode', { kind: 'replicated-job', totalCompletions: 4, maxConcurrent: 0 }],
  ['mode', { kind: 'global' }],
];

describe('creating a service', () => {
  it('maps every field of a request', async () => {
    const { value, warnings } = parseServiceSpec(request());
    expect([...warnings, ...validateServiceSpec(value)]).toEqual([]);
    await expect(`${JSON.stringify(value, null, 2)}\n`).toMatchFileSnapshot('golden/service-spec.golden');
  });

  it('shows what was sent', () => {
    expect(shown(FULL)).toEqual(request());
  });

  it('gives the spec that swarmctl gives for the empty sections of the CLI', () => {
    const ContainerSpec = { Image: 'nginx', DNSConfig: {}, Privileges: { CredentialSpec: null, SELinuxContext: null } };
    const TaskTemplate = { ContainerSpec, Resources: { Limits: {}, Reservations: {} }, Placement: {}, ForceUpdate: 0 };
    const body = { Name: 'web', Labels: {}, TaskTemplate, Mode: { Replicated: {} }, EndpointSpec: { Mode: 'vip' } };
    expect(normaliseServiceSpec(parseServiceSpec(body).value)).toEqual(PLAIN);
  });

  it('reads keys in any case, and null as absent', () => {
    const body = { name: 'web', LABELS: null, tasktemplate: { containerSpec: { image: 'nginx', HealthCheck: null } } };
    expect(normaliseServiceSpec(parseServiceSpec(body).value)).toEqual(PLAIN);
  });

  it.each([
    [{ Mode: { ReplicatedJob: { MaxConcurrent: 3 } } }, { mode: { maxConcurrent: 3, totalCompletions: 3 } }],
    [{ Mode: { ReplicatedJob: { TotalCompletions: 3 } } }, { mode: { maxConcurrent: 1, totalCompletions: 3 } }],
    [{ UpdateConfig: {} }, { update: { parallelism: 0 } }],
    [{ Networks: [{ Target: 'a' }] }, { task: { networks: [{ target: 'a' }] } }],
    [
      { Mode: { GlobalJob: {} }, TaskTemplate: { RestartPolicy: { Condition: 'any' } } },
      { task: { restart: { condition: 'on-failure' } } },
    ],
  ])("has Docker's meaning for %j", (body, spec) => {
    expect(parseServiceSpec(body).value).toMatchObject(spec);
  });

  it.each<Edit>([
    ['TaskTemplate.ContainerSpec.Privileges.CredentialSpec', { File: 'x' }],
    ['TaskTemplate.ContainerSpec.Isolation', 'hyperv'],
    ['TaskTemplate.ContainerSpec.Secrets.0.File.UID', 'root'],
    ['TaskTemplate.ContainerSpec.Configs.0.Runtime', {}],
    ['TaskTemplate.ContainerSpec.Mounts.0.Type', 'npipe'],
    ['TaskTemplate.PluginSpec', { Name: 'x' }],
    ['Mode.Replicated.Replicas', 2 ** 32],
    ['UpdateConfig.Delay', -1],
  ])('refuses %s = %j', (path, value) => {
    expect(() => parseServiceSpec(edited(request(), [[path, value]]))).toThrow(path.replace(/\.(\d)/, '[$1]'));
  });

  it.each<Edit>([
    ['TaskTemplate.Networks.0.DriverOpts', { a: 'b' }],
    ['TaskTemplate.ContainerSpec.Env', ['BARE']],
    ['TaskTemplate.ContainerSpec.Privileged', true],
    ['UpdateConfig.Delay', 5],
  ])('warns about %s = %j', (path, value) => {
    const { warnings } = parseServiceSpec(edited(request(), [[path, value]]));
    expect(warnings).toEqual([expect.stringContaining(path.replace(/\.(\d)/, '[$1]'))]);
  });

  it('answers any JSON in any place with a spec or a 400', () => {
    fc.assert(
      fc.property(fc.constantFrom(...pathsOf(request())), fc.jsonValue(), (path, value) => {
        const body = edited(request(), [[path, value]]);
        try {
          validateServiceSpec(parseServiceSpec(body).value);
          validateServiceSpec(updated(FULL, body));
        } catch (error) {
          expect(error).toBeInstanceOf(DockerError);
          expect(/^(Name|Mode)/.test(path) ? [400, 501] : [400]).toContain((error as DockerError).status);
        }
      }),
      { numRuns: 500 },
    );
  });
});

describe('updating a service', () => {
  const skepOnly = fc.subarray([...SKEP_ONLY]);

  it('changes nothing when a client posts back what it read', () => {
    const stored = fc.tuple(fc.constantFrom(FULL, PLAIN), skepOnly, fc.subarray([...LOSSY]));
    fc.assert(
      fc.property(stored, fc.integer({ min: 24, max: 55 }), ([base, own, lossy], apiMinor) => {
        const spec = normaliseServiceSpec(edited(base, [...own, ...lossy]));
        expect(changesOf(spec, updated(spec, shown(spec), apiMinor))).toEqual([]);
      }),
      { numRuns: 200 },
    );
  });

  it('applies what a client changed, and keeps the fields that only Skep has', () => {
    // Without these, it would be another service, mount or port.
    const kept = [
      /^(Name|Mode|TaskTemplate$|EndpointSpec$)|ContainerSpec$/,
      /\.(Mounts|Ports)(\.\d(\.(Type|Source|Target|Protocol|TargetPort))?)?$/,
    ];
    const removals = pathsOf(request()).flatMap((path): Edit[] =>
      kept.some((one) => one.test(path)) ? [] : [[path, undefined]],
    );
    const changes: Edit[] = [
      ['TaskTemplate.ContainerSpec.Image', 'other:2'],
      ['TaskTemplate.ContainerSpec.Mounts.1.ReadOnly', true],
      ['EndpointSpec.Ports.0.PublishedPort', 19001],
      ['Mode.Replicated.Replicas', 7],
      ['Labels.new', 'x'],
    ];
    const edits = fc.subarray([...changes, ...removals.filter(([path]) => !/\.\d$/.test(path))], { maxLength: 12 });
    const withoutAppArmor: Edit = ['TaskTemplate.ContainerSpec.Privileges.AppArmor', undefined];
    fc.assert(
      fc.property(skepOnly, edits, (own, sent) => {
        const body = edited(request(), [withoutAppArmor, ...sent]);
        // The same request as a new service, with Skep's fields put back.
        const fresh = normaliseServiceSpec(parseServiceSpec(body).value);
        const needs = (part: string) => own.some(([path]) => path.includes(`.${part}.`));
        const sections: Edit[] = [
          ['task.resources', fresh.task.resources ?? (needs('resources') ? {} : undefined)],
          [
            'task.container.security',
            fresh.task.container.security ??
              (needs('security') ? { noNewPrivileges: false, labelOptions: [] } : undefined),
          ],
        ];
        expect(updated(edited(FULL, own), body)).toEqual(edited(fresh, [...sections, ...own]));
      }),
      { numRuns: 200 },
    );
  });

  it('keeps the address of a port when the ports are reordered', () => {
    const spec = edited(FULL, [['endpoint.ports.0.hostAddress', '127.0.0.1']]);
    const body = shown(spec);
    body.EndpointSpec.Ports.reverse().unshift({ TargetPort: 80, PublishedPort: 81 });
    expect(updated(spec, body).endpoint?.ports.map(({ hostAddress }) => hostAddress)).toEqual([
      undefined,
      undefined,
      '127.0.0.1',
    ]);
  });

  it("keeps the fields that are newer than the client's API version", () => {
    const body = edited(request(), [['TaskTemplate.ContainerSpec.OomScoreAdj', undefined]]);
    expect([41, 47].map((apiMinor) => updated(FULL, body, apiMinor).task.container.oomScoreAdj)).toEqual([5, 0]);
  });

  it('leaves the replicas of an autoscaled service alone unless they are given', () => {
    const body = edited(request(), [['Mode', { Replicated: {} }]]);
    expect(updated(edited(FULL, SKEP_ONLY), body).mode).toEqual({ kind: 'replicated', replicas: 2 });
    expect(updated(FULL, body).mode).toEqual({ kind: 'replicated', replicas: 1 });
  });
});
