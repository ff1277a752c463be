export { formatAffinity, parseAffinity, parseGenericResource } from './affinity.ts';
export {
  type Environment,
  capabilityName,
  envFileLines,
  envName,
  parseHost,
  parseUlimit,
  resolveEnv,
} from './container-value.ts';
export { parseDependency } from './dependency.ts';
export {
  NO_DEVICES,
  changeDevices,
  changeGpus,
  devicesOrNone,
  formatDevice,
  formatDeviceRequest,
  parseDevice,
  parseGpus,
} from './device.ts';
export { parseDuration } from './duration.ts';
export { parseFileReference } from './file-reference.ts';
export { parseMount } from './mount.ts';
export { parseNetwork } from './network-attachment.ts';
export { sortSubnets } from './network-subnets.ts';
export { formatNodeDown, parseNodeDown } from './node-down.ts';
export { parsePair } from './pair.ts';
export { type Parsed, present, problem, value } from './parsed.ts';
export { formatPort, type PortPattern, parsePortPatterns, parsePorts } from './port.ts';
export { REBALANCE_MODES } from './rebalance.ts';
export { formatRoute, parseRoute, parseRouteList } from './route.ts';
export {
  PLAIN_SECURITY,
  parseSecurityOption,
  parseSecurityRemoval,
  securityOrNone,
} from './security-option.ts';
export { formatSecurity } from './security-text.ts';
export { parseShellWords } from './shell-words.ts';
export { formatCpus, parseBytes, parseCpus } from './size.ts';
export { FILE_BYTES_MAX } from '../source/limits.ts';
export { withDatabaseLabel } from './databases.ts';
