import type { ClusterSpec, ImageCollection, NodeSpec } from '@skep/contracts';
import { parseIpv6Range } from '../ip/ipv6.ts';
import { parseCidr } from '../ip/network-address.ts';
import { checkRebalance } from '../cluster/rebalance.ts';
import { checkLogDriver } from './security-check.ts';
import { ProblemList, type SpecProblem } from './spec-problem.ts';
import { checkLabels, checkName } from './text-check.ts';

/** Beats may not come so fast that a busy machine misses them, nor so slowly that nothing is noticed. */
const HEARTBEAT_PERIOD_MS_BOUNDS = { low: 100, high: 60_000 } as const;
/** Swarm: one hour. A shorter one would be renewed more often than clocks can be trusted. */
const NODE_CERTIFICATE_VALIDITY_MS_MIN = 60 * 60 * 1000;
/** Swarm allows these for the data path port. */
const VXLAN_PORT_BOUNDS = { low: 1024, high: 49_151 } as const;

/** A node that may take longer is not meant to be emptied. */
const DRAIN_DEADLINE_MS_MAX = 7 * 24 * 60 * 60 * 1000;

/** What is wrong with a node spec on its own. */
export function validateNodeSpec(spec: NodeSpec): readonly SpecProblem[] {
  const list = new ProblemList();
  checkLabels(list, 'labels', spec.labels);
  checkImageCollection(list, 'imageCollection', spec.imageCollection);
  if (spec.drainDeadlineMs !== undefined) {
    list.integer('drainDeadlineMs', spec.drainDeadlineMs, { low: 0, high: DRAIN_DEADLINE_MS_MAX });
    const isDrained = spec.availability === 'drain';
    list.check(isDrained, 'drainDeadlineMs', spec.drainDeadlineMs, 'no deadline unless the availability is drain');
  }
  return list.problems;
}

/** What is wrong with the cluster's settings on their own. */
export function validateClusterSpec(spec: ClusterSpec): readonly SpecProblem[] {
  const list = new ProblemList();
  checkName(list, 'annotations.name', spec.annotations.name);
  checkLabels(list, 'annotations.labels', spec.annotations.labels);
  list.integer('taskHistoryLimit', spec.taskHistoryLimit, { low: 0, high: 1000 });
  list.integer('heartbeatPeriodMs', spec.heartbeatPeriodMs, HEARTBEAT_PERIOD_MS_BOUNDS);
  list.check(
    spec.nodeDownGraceMs >= 2 * spec.heartbeatPeriodMs && Number.isSafeInteger(spec.nodeDownGraceMs),
    'nodeDownGraceMs',
    spec.nodeDownGraceMs,
    `at least two heartbeat periods of ${spec.heartbeatPeriodMs}`,
  );
  checkAddressPools(list, spec);
  list.integer('vxlanPort', spec.vxlanPort, VXLAN_PORT_BOUNDS);
  list.integer('nodeCertificateValidityMs', spec.nodeCertificateValidityMs, {
    low: NODE_CERTIFICATE_VALIDITY_MS_MIN,
    high: Number.MAX_SAFE_INTEGER,
  });
  if (spec.nodeCertificateGraceMs !== undefined) {
    list.integer('nodeCertificateGraceMs', spec.nodeCertificateGraceMs, { low: 0, high: Number.MAX_SAFE_INTEGER });
  }
  checkImageCollection(list, 'imageCollection', spec.imageCollection);
  checkLogDriver(list, 'defaultLogDriver', spec.defaultLogDriver);
  checkPrometheusUrl(list, spec.prometheusUrl);
  checkRebalance(list, spec);
  return list.problems;
}

const URL_LENGTH_MAX = 2_048;

/** Core has no URL; what is let through here and is none is told of when it is asked. */
function checkPrometheusUrl(list: ProblemList, url: string | undefined): void {
  if (url === undefined || url === '') return;
  const isUrl = /^https?:\/\/[^\s/?#@]+(\/[^\s?#]*)?$/.test(url) && url.length <= URL_LENGTH_MAX;
  list.check(isUrl, 'prometheusUrl', url, 'an http:// or https:// URL with only a host and an optional path');
}

function checkImageCollection(list: ProblemList, path: string, given: ImageCollection | undefined): void {
  const { highPercent, lowPercent } = given ?? {};
  if (highPercent !== undefined) list.integer(`${path}.highPercent`, highPercent, { low: 1, high: 100 });
  if (lowPercent !== undefined) list.integer(`${path}.lowPercent`, lowPercent, { low: 0, high: 99 });
  if (highPercent !== undefined && lowPercent !== undefined) {
    const wanted = `less than the high threshold of ${highPercent}`;
    list.check(lowPercent < highPercent, `${path}.lowPercent`, lowPercent, wanted);
  }
  list.durationMs(`${path}.minimumAgeMs`, given?.minimumAgeMs);
}

function checkAddressPools(list: ProblemList, spec: ClusterSpec): void {
  list.check(spec.addressPools.length > 0, 'addressPools', undefined, 'at least one network in CIDR format');
  list.integer('subnetPrefixLength', spec.subnetPrefixLength, { low: 8, high: 29 });
  spec.addressPools.forEach((pool, index) => {
    const range = parseCidr(pool);
    list.check(range !== undefined, `addressPools[${index}]`, pool, 'an IPv4 network in CIDR format');
    if (range === undefined) return;
    const wanted = `a prefix length of at most ${spec.subnetPrefixLength}, which is that of the pool's subnets`;
    list.check(range.prefixLength <= spec.subnetPrefixLength, `addressPools[${index}]`, pool, wanted);
  });
  spec.ipv6AddressPools.forEach((pool, index) => {
    const range = parseIpv6Range(pool);
    const isOk = range !== undefined && range.prefixLength <= 64;
    list.check(
      isOk,
      `ipv6AddressPools[${index}]`,
      pool,
      'an IPv6 network in CIDR format with a prefix length of at most 64',
    );
  });
}
