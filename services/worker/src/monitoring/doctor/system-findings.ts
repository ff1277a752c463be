import type { Validity } from '@skep/adapter-x509';
import type { NetworkFinding, SystemSummary } from '@skep/contracts';
import { IMAGE_DISK_REMEDY } from '@skep/objects';
import type { DiskUsage } from '@skep/ports';
import { finding } from '../../network/doctor/finding.ts';
import { type MachineFacts, machineFindings } from './machine-findings.ts';

/** The newest major version of the Docker Engine whose behaviour Skep was checked against. */
const ENGINE_MAJOR_KNOWN = 29;
const DISK_WARNING_PERCENT = 90;
/** Less free space than this is an error, because one Raft snapshot or one small image may not fit. */
const DISK_ERROR_FREE_BYTES = 256 * 1024 * 1024;
/** A node renews its certificate before 80 % of its validity has passed. */
const RENEWAL_OVERDUE_SHARE = 0.85;
const ROOT_WARNING_MS = 90 * 24 * 60 * 60_000;

/** What a node is found to have. A string in place of a value says why it could not be read. */
export interface SystemFacts extends MachineFacts {
  readonly nowMs: number;
  readonly engine: { readonly version: string } | string;
  readonly stateDisk: DiskUsage | string;
  readonly imageDisk: DiskUsage | string;
  readonly certificate: Validity;
  readonly rootCertificate: Validity;
}

export function summariseSystem(facts: SystemFacts): SystemSummary {
  const disks = [facts.stateDisk, facts.imageDisk].filter((disk) => typeof disk !== 'string');
  return {
    engineVersion: typeof facts.engine === 'string' ? '' : facts.engine.version,
    nftVersion: facts.versions.nft,
    kernelRelease: facts.versions.Linux,
    diskUsedPercent: Math.max(0, ...disks.map(usedPercent)),
    certificateExpiresAtMs: facts.certificate.untilMs,
  };
}

export function systemFindings(facts: SystemFacts): NetworkFinding[] {
  return [
    ...engineFindings(facts.engine),
    ...machineFindings(facts),
    ...diskFindings("Skep's state", facts.stateDisk, 'Free space there, or enlarge the disk.'),
    // An engine that is down has been reported, and cannot say where its images are.
    ...(typeof facts.engine === 'string'
      ? []
      : diskFindings("the engine's images", facts.imageDisk, `${IMAGE_DISK_REMEDY}.`)),
    ...certificateFindings(facts),
  ];
}

function engineFindings(engine: SystemFacts['engine']): NetworkFinding[] {
  if (typeof engine === 'string') {
    const remedy = 'Start Docker Engine 20.10 or newer ("systemctl status docker").';
    return [finding('engine-unusable', 'error', `The Docker Engine is not usable: ${engine}`, remedy)];
  }
  if (!(Number.parseInt(engine.version, 10) > ENGINE_MAJOR_KNOWN)) return [];
  const message =
    `Docker Engine ${engine.version} is newer than any that this release of Skep ` + `knows (${ENGINE_MAJOR_KNOWN}).`;
  return [finding('engine-version', 'warning', message, 'If other checks fail on this node, upgrade Skep.')];
}

function diskFindings(content: string, disk: DiskUsage | string, remedy: string): NetworkFinding[] {
  if (typeof disk === 'string') {
    const message = `Cannot measure the disk that holds ${content}: ${disk}`;
    return [finding('disk-space', 'warning', message, 'Check it with "df".')];
  }
  const freeBytes = disk.totalBytes - disk.usedBytes;
  const isFull = freeBytes < DISK_ERROR_FREE_BYTES;
  if (!isFull && usedPercent(disk) < DISK_WARNING_PERCENT) return [];
  const message =
    `The disk that holds ${content} is ${usedPercent(disk)} % full, ` +
    `with ${Math.floor(freeBytes / 2 ** 20)} MiB free.`;
  return [finding('disk-space', isFull ? 'error' : 'warning', message, remedy)];
}

function certificateFindings({ nowMs, certificate, rootCertificate }: SystemFacts): NetworkFinding[] {
  const findings: NetworkFinding[] = [];
  const { fromMs, untilMs } = certificate;
  if (nowMs >= untilMs) {
    const remedy = 'Check the clock of the node. If it is right, run "swarmctl leave" there and join again.';
    findings.push(finding('certificate', 'error', `Its certificate expired at ${timeOf(untilMs)}.`, remedy));
  } else if (nowMs >= fromMs + (untilMs - fromMs) * RENEWAL_OVERDUE_SHARE) {
    const message = `Its certificate expires at ${timeOf(untilMs)} and should have been renewed by now.`;
    findings.push(
      finding('certificate', 'warning', message, 'Look for "certificate-not-renewed" in the log of its worker.'),
    );
  }
  if (rootCertificate.untilMs - nowMs < ROOT_WARNING_MS) {
    const message = `The root certificate of the cluster is valid until ${timeOf(rootCertificate.untilMs)}.`;
    const remedy = 'Check the clock of the node. If it is right, move the services to a new cluster before then.';
    findings.push(finding('root-certificate', nowMs >= rootCertificate.untilMs ? 'error' : 'warning', message, remedy));
  }
  return findings;
}

/** Rounded up, as by "df". */
function usedPercent({ usedBytes, totalBytes }: DiskUsage): number {
  return totalBytes === 0 ? 0 : Math.ceil((usedBytes * 100) / totalBytes);
}

function timeOf(atMs: number): string {
  return new Date(atMs).toISOString();
}
