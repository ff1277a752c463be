import { readFileSync } from 'node:fs';
import type { LabHost } from '@skep/testing';

const SAMPLE_PERIOD_MS = 200;

interface Peak {
  /** Above that at the start. Only memory that the kernel cannot drop counts. */
  readonly extraBytes: number;
  readonly resticCount: number;
}

/** The most that all processes of the hosts use at one time while `act` runs. */
export async function measurePeak(hosts: readonly LabHost[], act: () => Promise<unknown>): Promise<Peak> {
  const idle = sample(hosts);
  const samples = [idle];
  const timer = setInterval(() => samples.push(sample(hosts)), SAMPLE_PERIOD_MS);
  await act().finally(() => clearInterval(timer));
  return {
    extraBytes: Math.max(...samples.map(({ bytes }) => bytes)) - idle.bytes,
    resticCount: Math.max(...samples.map(({ resticCount }) => resticCount)),
  };
}

function sample(hosts: readonly LabHost[]): { readonly bytes: number; readonly resticCount: number } {
  const text = hosts.flatMap((host) => host.pids().map(statusOf)).join('');
  const sizes = [...text.matchAll(/^Rss(?:Anon|Shmem):\s+(\d+) kB$/gm)];
  return {
    bytes: sizes.reduce((sum, [, kilobytes]) => sum + Number(kilobytes) * 1024, 0),
    resticCount: text.match(/^Name:\trestic$/gm)?.length ?? 0,
  };
}

function statusOf(pid: number): string {
  try {
    return readFileSync(`/proc/${pid}/status`, 'utf8');
  } catch {
    return ''; // It has ended meanwhile.
  }
}
