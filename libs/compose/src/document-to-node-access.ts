import { NO_DEVICES, changeDevices, devicesOrNone, parseDevice, parseGpus } from './values/device.ts';
import type { DocumentPath, DocumentTrace } from './document-path.ts';
import { present } from './values/parsed.ts';
import { PLAIN_SECURITY, parseSecurityOption, securityOrNone } from './values/security-option.ts';
import type { DeviceRequestDocument, ServiceDocument } from './service-document.ts';
import { parseBytes } from './values/size.ts';
import type { ContainerSpec, DeviceConfig, DeviceRequest, LogDriver, SecurityConfig } from '@skep/contracts';

/** What the container may use of its node beyond its share, from Compose's keys for it. */
export function toNodeAccess(
  document: ServiceDocument,
  trace: DocumentTrace,
): Pick<ContainerSpec, 'shmSizeBytes' | 'privileged' | 'devices' | 'security' | 'isolation'> {
  const { shm_size, pid, ipc, runtime = '' } = document;
  const isolation = { hostPid: pid === 'host', hostIpc: ipc === 'host', runtime };
  const shmSizeBytes =
    shm_size === undefined ? undefined : trace.accept(['shm_size'], shm_size, parseBytes(String(shm_size)), 1);
  return {
    ...present('shmSizeBytes', shmSizeBytes),
    ...present('privileged', document.privileged),
    ...(Object.values(isolation).some(Boolean) && { isolation }),
    ...present('devices', toDevices(document, trace)),
    ...present('security', toSecurity(document, trace)),
  };
}

export function toLogDriver({ logging }: ServiceDocument): LogDriver | undefined {
  if (logging === undefined) return undefined;
  const options: Record<string, string> = {};
  for (const [name, given] of Object.entries(logging.options ?? {})) options[name] = String(given);
  return { name: logging.driver ?? '', options };
}

function toDevices(document: ServiceDocument, trace: DocumentTrace): DeviceConfig | undefined {
  let devices: DeviceConfig = { ...NO_DEVICES, cgroupRules: document.device_cgroup_rules ?? [] };
  (document.devices ?? []).forEach((given, index) => {
    const path = ['devices', index];
    if (typeof given === 'string') {
      const device = trace.accept(path, given, parseDevice(given), undefined);
      if (device !== undefined) devices = changeDevices(devices, [device], []);
      return;
    }
    const mapping = { source: given.source, target: given.target ?? '', permissions: given.permissions ?? '' };
    devices = changeDevices(devices, [{ kind: 'mapping', mapping }], []);
  });
  const requests = [...devices.requests, ...toGpus(document, trace), ...toReserved(document)];
  return devicesOrNone({ ...devices, requests });
}

function toGpus({ gpus }: ServiceDocument, trace: DocumentTrace): readonly DeviceRequest[] {
  if (gpus === undefined) return [];
  if (typeof gpus !== 'string') return gpus.map((given) => toDeviceRequest(given, ['gpu']));
  const request = trace.accept(['gpus'], gpus, parseGpus(gpus), undefined);
  return request === undefined ? [] : [request];
}

/** Compose counts devices among the reservations. */
function toReserved({ deploy }: ServiceDocument): readonly DeviceRequest[] {
  return (deploy?.resources?.reservations?.devices ?? []).map((given) => toDeviceRequest(given, []));
}

function toDeviceRequest(given: DeviceRequestDocument, capabilities: readonly string[]): DeviceRequest {
  const deviceIds = given.device_ids ?? [];
  const count = given.count ?? (deviceIds.length === 0 ? -1 : 0);
  return {
    driver: given.driver ?? '',
    count: count === 'all' ? -1 : count,
    deviceIds,
    capabilities: given.capabilities ?? capabilities,
    options: given.options ?? {},
  };
}

function toSecurity({ security_opt = [] }: ServiceDocument, trace: DocumentTrace): SecurityConfig | undefined {
  let security = PLAIN_SECURITY;
  security_opt.forEach((given, index) => {
    const path: DocumentPath = ['security_opt', index];
    const change = trace.accept(path, given, parseSecurityOption(given), undefined);
    if (change !== undefined) security = change(security);
  });
  return securityOrNone(security);
}
