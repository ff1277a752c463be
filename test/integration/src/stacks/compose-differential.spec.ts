import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { readStackFile } from '@skep/compose';
import { condaForgeProgram, needsPrograms } from '@skep/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { generateProject } from './project-generator.ts';

const COMPOSE = await condaForgeProgram('docker-compose', 'docker-compose', { ignoresPath: true });
const PROJECT_COUNT = 100;
const FIRST_SEED = Number(process.env['SKEP_SEED'] ?? 1) * PROJECT_COUNT;
const SEEDS = Array.from({ length: PROJECT_COUNT }, (_, index) => FIRST_SEED + index);

describe('generated Compose projects', needsPrograms({ compose: COMPOSE }), () => {
  it.each(SEEDS)('project %i is read as "docker compose config" reads it', (seed) => {
    const project = generateProject(seed);
    const directory = writeProject(project);
    const environment = { ...project.environment, HOME: '/home/user' };
    const flags = [
      ...project.composeFiles.flatMap((file) => ['--file', file]),
      ...project.profiles.flatMap((profile) => ['--profile', profile]),
    ];
    const output = execFileSync(COMPOSE, ['--project-name', 'shop', ...flags, 'config', '--format', 'json'], {
      cwd: directory,
      env: environment,
      stdio: 'pipe',
    });
    // Compose prints "$" as "$$", so that its output can be read again. It keeps the CR in a multi-line value of an env
    // file from Windows; we read such a file as its LF version.
    const theirs = JSON.parse(output.toString().replaceAll('$$', '$').replaceAll('\\r\\n', '\\n'));

    const files = project.composeFiles.map((file) => path.join(directory, file));
    const options = { stack: 'shop', environment, envFiles: [], profiles: project.profiles, readBytes: readFileSync };
    const ours = readStackFile(
      files.map((name) => ({ name, bytes: readFileSync(name) })),
      options,
    );

    expect(ours.lines).toBeUndefined();
    const actual = ours.services.map(({ spec }) => [spec.annotations.name, summariseSpec(spec)]);
    const expected = Object.entries(theirs.services).map(([name, service]) => [
      `shop_${name}`,
      summariseComposeService(service, theirs),
    ]);
    expect(Object.fromEntries(actual)).toEqual(Object.fromEntries(expected));

    // What "swarmctl stack config" prints must mean the same as the files.
    const printed = { name: path.join(directory, 'printed.json'), bytes: Buffer.from(JSON.stringify(ours.config)) };
    const again = readStackFile([printed], options);
    expect(again.lines).toBeUndefined();
    expect(again.services.map(({ spec }) => spec)).toEqual(ours.services.map(({ spec }) => spec));
    expect(again.networks).toEqual(ours.networks);
  });
});

function writeProject({ files }) {
  const directory = mkdtempSync(path.join(tmpdir(), 'skep-compose-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(path.dirname(path.join(directory, name)), { recursive: true });
    writeFileSync(path.join(directory, name), text);
  }
  return directory;
}

function summariseSpec({ annotations, task, mode, update, endpoint }) {
  const { container, resources, placement, networks } = task;
  return {
    image: container.image,
    entrypoint: container.command,
    command: container.args,
    environment: container.env.toSorted(),
    labels: withoutStackLabels(container.labels),
    serviceLabels: withoutStackLabels(annotations.labels),
    texts: [container.hostname, container.user, container.dir],
    flags: [container.readOnly, container.tty, container.init],
    stopGraceMs: container.stopGracePeriodMs,
    capabilities: container.capabilityAdd.map((name) => name.replace(/^CAP_/, '')).toSorted(),
    dns: container.dns?.nameservers ?? [],
    sysctls: container.sysctls,
    ulimits: container.ulimits.map(({ name, soft, hard }) => [name, soft, hard]),
    health: container.health && [container.health.test, container.health.intervalMs, container.health.retries],
    mounts: sorted(
      container.mounts.map((mount) => [
        mount.type,
        mount.source,
        mount.target,
        mount.readOnly,
        mount.tmpfsSizeBytes,
        mount.volume?.noCopy ?? false,
      ]),
    ),
    secrets: sorted(
      (container.files?.secrets ?? []).map(({ source, name, target, uid, mode = 0o444 }) => [
        source || name,
        path.basename(target),
        uid,
        mode,
      ]),
    ),
    ports: sorted(
      (endpoint?.ports ?? []).map((port) => [
        port.publishedPort,
        port.targetPort,
        port.protocol ?? 'tcp',
        port.publishMode ?? 'ingress',
      ]),
    ),
    networks: sorted(networks.map(({ target, aliases }) => [target, aliases.includes('store')])),
    replicas: mode.replicas,
    limits: [resources?.limits?.nanoCpus ?? 0, resources?.limits?.memoryBytes ?? 0],
    update: update && [update.parallelism, update.delayMs],
    constraints: (placement?.constraints ?? []).map((text) => text.replaceAll(' ', '')),
  };
}

function summariseComposeService(service, project) {
  const { healthcheck: health, deploy = {} } = service;
  const limits = deploy.resources?.limits ?? {};
  return {
    image: service.image,
    // The engine clears an image's entrypoint for [""], and keeps it for [].
    entrypoint: service.entrypoint?.length === 0 ? [''] : (service.entrypoint ?? []),
    command: service.command ?? [],
    environment: Object.entries(service.environment ?? {})
      .flatMap(([name, value]) => (value === null ? [] : [`${name}=${value as string}`]))
      .toSorted(),
    labels: service.labels ?? {},
    serviceLabels: deploy.labels ?? {},
    texts: [service.hostname ?? '', service.user ?? '', service.working_dir ?? ''],
    flags: [service.read_only ?? false, service.tty ?? false, service.init],
    stopGraceMs: service.stop_grace_period && milliseconds(service.stop_grace_period),
    capabilities: (service.cap_add ?? []).toSorted(),
    dns: service.dns ?? [],
    sysctls: service.sysctls ?? {},
    ulimits: Object.entries(service.ulimits ?? {}).map(([name, limit]) => [
      name,
      limit.soft ?? limit,
      limit.hard ?? limit,
    ]),
    health: health && [health.test, milliseconds(health.interval ?? '0s'), health.retries ?? 0],
    mounts: sorted(
      (service.volumes ?? []).map((mount) => [
        mount.type,
        (mount.type === 'volume' ? project.volumes?.[mount.source]?.name : mount.source) ?? '',
        mount.target,
        mount.read_only ?? false,
        Number(mount.tmpfs?.size ?? 0),
        mount.volume?.nocopy ?? false,
      ]),
    ),
    secrets: sorted(
      (service.secrets ?? []).map(({ source, target, uid = 0, mode = '0444' }) => [
        project.secrets[source].name,
        path.basename(target),
        Number(uid),
        typeof mode === 'string' ? Number.parseInt(mode, 8) : mode,
      ]),
    ),
    ports: sorted(
      (service.ports ?? []).map((port) => [Number(port.published ?? 0), port.target, port.protocol, port.mode]),
    ),
    networks: sorted(
      Object.entries(service.networks).map(([key, options]) => [project.networks[key].name, Boolean(options?.aliases)]),
    ),
    replicas: deploy.replicas,
    limits: [Math.round((limits.cpus ?? 0) * 1e9), Number(limits.memory ?? 0)],
    update: deploy.update_config && [deploy.update_config.parallelism, milliseconds(deploy.update_config.delay)],
    constraints: (deploy.placement?.constraints ?? []).map((text) => text.replaceAll(' ', '')),
  };
}

function withoutStackLabels(labels) {
  return Object.fromEntries(Object.entries(labels).filter(([key]) => !key.startsWith('com.docker.stack.')));
}

function sorted(rows) {
  return rows.map((row) => row.join(' ')).toSorted();
}

/** Of a duration as Go prints it. */
function milliseconds(duration) {
  const units = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
  return [...duration.matchAll(/([\d.]+)(ms|s|m|h)/g)].reduce((sum, [, count, unit]) => sum + count * units[unit], 0);
}
