import type { Confinement, ContainerSpec, DeviceConfig, DeviceRequest, LogDriver, Ulimit } from '@skep/contracts';
import type { ProblemList } from './spec-problem.ts';

/** A seccomp profile is a few kilobytes; one beyond this would not fit a transaction together with its service. */
const SECCOMP_PROFILE_LENGTH_MAX = 512 * 1024;

/** What a container may do to its node: capabilities, limits, devices, confinement. */
export function checkPrivileges(list: ProblemList, path: string, container: ContainerSpec): void {
  for (const field of ['capabilityAdd', 'capabilityDrop'] as const) {
    container[field].forEach((name, index) => {
      const isName = /^[A-Z][A-Z0-9_]*$/i.test(name);
      list.check(isName, `${path}.${field}[${index}]`, name, 'a capability such as CAP_NET_ADMIN');
    });
  }
  for (const name of Object.keys(container.sysctls)) {
    list.check(/^[\w-]+([./][\w-]+)+$/.test(name), `${path}.sysctls`, name, 'names such as net.core.somaxconn');
  }
  checkUlimits(list, path, container.ulimits);
  list.integer(`${path}.oomScoreAdj`, container.oomScoreAdj, { low: -1000, high: 1000 });
  if (container.shmSizeBytes !== undefined) {
    list.integer(`${path}.shmSizeBytes`, container.shmSizeBytes, { low: 1, high: Number.MAX_SAFE_INTEGER });
  }
  const runtime = container.isolation?.runtime ?? '';
  list.check(/^[\w.-]*$/.test(runtime), `${path}.isolation.runtime`, runtime, 'the name of a runtime, such as nvidia');
  checkDevices(list, `${path}.devices`, container.devices);
  const { security } = container;
  checkConfinement(list, `${path}.security.seccomp`, security?.seccomp, isSeccompProfile, 'a seccomp profile as JSON');
  const wanted = 'the name of an AppArmor profile';
  checkConfinement(list, `${path}.security.appArmor`, security?.appArmor, (name) => /^[\w./-]+$/.test(name), wanted);
  security?.labelOptions.forEach((option, index) => {
    const isOption = option === 'disable' || /^(user|role|type|level):\S+$/.test(option);
    list.check(
      isOption,
      `${path}.security.labelOptions[${index}]`,
      option,
      '"disable", or user:, role:, type: or level:',
    );
  });
}

/** A task's log driver, or the cluster's. Whether a node's engine has it shows when the task is prepared. */
export function checkLogDriver(list: ProblemList, path: string, driver: LogDriver | undefined): void {
  if (driver === undefined) return;
  const isName = driver.name === '' || /^[\w./:-]+$/.test(driver.name);
  list.check(isName, `${path}.name`, driver.name, 'a log driver such as json-file, local or journald');
  for (const name of Object.keys(driver.options)) {
    list.check(/^[^\s=]+$/.test(name), `${path}.options`, name, 'option names such as max-size');
  }
}

function checkUlimits(list: ProblemList, container: string, ulimits: readonly Ulimit[]): void {
  const names = new Set<string>();
  ulimits.forEach((ulimit, index) => {
    const path = `${container}.ulimits[${index}]`;
    list.check(/^[a-z]+$/.test(ulimit.name), `${path}.name`, ulimit.name, 'a limit such as nofile');
    list.check(!names.has(ulimit.name), `${path}.name`, ulimit.name, 'each limit only once');
    names.add(ulimit.name);
    // -1 stands for no limit.
    list.integer(`${path}.soft`, ulimit.soft, { low: -1, high: Number.MAX_SAFE_INTEGER });
    list.integer(`${path}.hard`, ulimit.hard, { low: -1, high: Number.MAX_SAFE_INTEGER });
    const isOrdered = ulimit.hard === -1 || (ulimit.soft !== -1 && ulimit.soft <= ulimit.hard);
    list.check(isOrdered, `${path}.soft`, ulimit.soft, `at most the hard limit of ${ulimit.hard}`);
  });
}

function checkDevices(list: ProblemList, path: string, devices: DeviceConfig | undefined): void {
  if (devices === undefined) return;
  const targets = new Set<string>();
  devices.mappings.forEach(({ source, target, permissions }, index) => {
    const at = `${path}.mappings[${index}]`;
    list.check(source.startsWith('/'), `${at}.source`, source, 'the absolute path of a device on the node');
    list.check(
      /^(\/|$)/.test(target),
      `${at}.target`,
      target,
      'an absolute path, or an empty value to use the source path',
    );
    const isSet = /^[rwm]{0,3}$/.test(permissions) && new Set(permissions).size === permissions.length;
    list.check(isSet, `${at}.permissions`, permissions, 'a combination of r, w and m, each at most once');
    const inside = target === '' ? source : target;
    list.check(!targets.has(inside), `${at}.target`, inside, 'each device only once');
    targets.add(inside);
  });
  devices.requests.forEach((request, index) => checkDeviceRequest(list, `${path}.requests[${index}]`, request));
  devices.cgroupRules.forEach((rule, index) => {
    const isRule = /^[abc] (\d+|\*):(\d+|\*) [rwm]{1,3}$/.test(rule);
    list.check(isRule, `${path}.cgroupRules[${index}]`, rule, 'a rule such as "c 189:* rmw"');
  });
}

function checkDeviceRequest(list: ProblemList, path: string, request: DeviceRequest): void {
  const { count, deviceIds } = request;
  list.integer(`${path}.count`, count, { low: -1, high: 0x7fff_ffff });
  list.check((count === 0) !== (deviceIds.length === 0), `${path}.count`, count, 'either a count or device IDs');
  const isNamed = request.driver !== '' || request.capabilities.length > 0;
  list.check(isNamed, `${path}.capabilities`, undefined, 'a driver, or capabilities such as gpu');
}

function checkConfinement(
  list: ProblemList,
  path: string,
  confinement: Confinement | undefined,
  isProfile: (text: string) => boolean,
  wanted: string,
): void {
  if (confinement === undefined) return;
  const { mode, profile } = confinement;
  if (mode === 'custom') list.check(isProfile(profile), `${path}.profile`, profile, wanted);
  else list.check(profile === '', `${path}.profile`, profile, `no profile in mode ${mode}`);
}

function isSeccompProfile(text: string): boolean {
  if (text.length > SECCOMP_PROFILE_LENGTH_MAX) return false;
  try {
    const parsed: unknown = JSON.parse(text);
    return typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed);
  } catch {
    return false;
  }
}
