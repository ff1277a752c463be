import type { ContainerSpec, HealthConfig } from '@skep/contracts';
import { checkContainerFiles } from './container-files-check.ts';
import { parseImageReference } from '../images/image-reference.ts';
import { checkMounts } from './mount-check.ts';
import { isIpAddress } from '../ip/network-address.ts';
import { checkPrivileges } from './security-check.ts';
import type { ProblemList } from './spec-problem.ts';
import {
  findTemplateProblem,
  maybeExpandTemplate,
  SAMPLE_TEMPLATE_CONTEXT,
  TEMPLATE_EXPECTED,
} from '../services/template.ts';
import { API_SOCKET_LABEL } from '../services/api-socket.ts';
import { checkLabels, isHostname } from './text-check.ts';

const PATH = 'task.container';
/** Docker's word for the address by which a container reaches its node. */
const HOST_GATEWAY = 'host-gateway';

/** Everything that is wrong with a container spec on its own. Paths start at the service spec. */
export function checkContainer(list: ProblemList, container: ContainerSpec): void {
  list.check(
    parseImageReference(container.image) !== undefined,
    `${PATH}.image`,
    container.image,
    'an image reference: [registry/]name[:tag][@digest]',
  );
  container.env.forEach((line, index) => {
    // Only the name goes into the message: the value may be a secret.
    list.check(/^[^=\s]+=/.test(line), `${PATH}.env[${index}]`, line.split('=', 1)[0], 'NAME=value');
    const problem = findTemplateProblem(line);
    if (problem !== undefined) list.add(`${PATH}.env[${index}]`, problem, TEMPLATE_EXPECTED);
  });
  checkLabels(list, `${PATH}.labels`, container.labels);
  const apiSocket = container.labels[API_SOCKET_LABEL] ?? 'false';
  const expected = `"true" or "false" as the value of ${API_SOCKET_LABEL}`;
  list.check(apiSocket === 'true' || apiSocket === 'false', `${PATH}.labels`, apiSocket, expected);
  checkHostname(list, container.hostname);
  if (container.dir !== '') {
    list.check(container.dir.startsWith('/'), `${PATH}.dir`, container.dir, 'an absolute path');
  }
  if (container.stopSignal !== '') {
    list.check(isSignal(container.stopSignal), `${PATH}.stopSignal`, container.stopSignal, 'a signal such as SIGTERM');
  }
  list.durationMs(`${PATH}.stopGracePeriodMs`, container.stopGracePeriodMs);
  checkHealth(list, container.health);
  checkMounts(list, `${PATH}.mounts`, container.mounts);
  checkContainerFiles(list, PATH, container);
  checkNames(list, container);
  checkPrivileges(list, PATH, container);
}

/** A DNS name, once its placeholders are filled in. */
function checkHostname(list: ProblemList, hostname: string): void {
  if (hostname === '') return;
  const problem = findTemplateProblem(hostname);
  if (problem !== undefined) list.add(`${PATH}.hostname`, problem, TEMPLATE_EXPECTED);
  else {
    const sample = maybeExpandTemplate(hostname, SAMPLE_TEMPLATE_CONTEXT) ?? hostname;
    list.check(isHostname(sample), `${PATH}.hostname`, hostname, 'a DNS name');
  }
}

/** A name, or a number as `kill -l` lists them. */
function isSignal(text: string): boolean {
  if (/^[0-9]+$/.test(text)) return Number(text) >= 1 && Number(text) <= 64;
  return /^(SIG)?[A-Z][A-Z0-9]*([+-][0-9]+)?$/i.test(text);
}

function checkHealth(list: ProblemList, health: HealthConfig | undefined): void {
  if (health === undefined) return;
  const [kind, ...rest] = health.test;
  const isWellFormed =
    kind === undefined ||
    (kind === 'NONE' && rest.length === 0) ||
    (kind === 'CMD' && rest.length > 0) ||
    (kind === 'CMD-SHELL' && rest.length === 1);
  const wanted = '["NONE"], ["CMD", program, …] or ["CMD-SHELL", line]';
  list.check(isWellFormed, `${PATH}.health.test`, JSON.stringify(health.test), wanted);
  list.durationMs(`${PATH}.health.intervalMs`, health.intervalMs);
  list.durationMs(`${PATH}.health.timeoutMs`, health.timeoutMs);
  list.durationMs(`${PATH}.health.startPeriodMs`, health.startPeriodMs);
  list.durationMs(`${PATH}.health.startIntervalMs`, health.startIntervalMs);
  list.integer(`${PATH}.health.retries`, health.retries, { low: 0, high: 0x7fff_ffff });
}

function checkNames(list: ProblemList, container: ContainerSpec): void {
  container.hosts.forEach((line, index) => {
    const [address = '', ...names] = line.trim().split(/\s+/);
    const isAddress = isIpAddress(address) || address === HOST_GATEWAY;
    const isWellFormed = isAddress && names.length > 0 && names.every(isHostname);
    list.check(isWellFormed, `${PATH}.hosts[${index}]`, line, `"ADDRESS NAME", or "${HOST_GATEWAY} NAME"`);
  });
  container.dns?.nameservers.forEach((address, index) => {
    list.check(isIpAddress(address), `${PATH}.dns.nameservers[${index}]`, address, 'an IP address');
  });
  for (const key of ['search', 'options'] as const) {
    container.dns?.[key].forEach((text, index) => {
      // These go into resolv.conf. The line break that ends a YAML block scalar is harmless there.
      const isOneLine = !/(?!\t)\p{Cc}/u.test(text.trimEnd());
      const shown = JSON.stringify(text).slice(1, -1);
      list.check(isOneLine, `${PATH}.dns.${key}[${index}]`, shown, 'text without line breaks or control characters');
    });
  }
}
