// For lists that the live feed does not carry.
import type { Config, ListStackBackupsResponse, ListVolumeBackupsResponse, Secret, Volume } from '@skep/contracts';
import { useEffect, useState } from 'preact/hooks';
import { call } from './socket.ts';

const POLL_PERIOD_MS = 3_000;

/** A number that grows while the tab is visible. As the revision of a load, it keeps the value current. */
export function useTick(periodMs = POLL_PERIOD_MS): number {
  const [tick, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => document.hidden || setTick((before) => before + 1), periodMs);
    return () => clearInterval(timer);
  }, [periodMs]);
  return tick;
}

export async function listFiles(kind: 'secret' | 'config'): Promise<readonly (Secret | Config)[]> {
  return kind === 'secret'
    ? (await readPages((page) => call('listSecrets', page))).flatMap(({ secrets }) => secrets)
    : (await readPages((page) => call('listConfigs', page))).flatMap(({ configs }) => configs);
}

export async function listClusterVolumes(): Promise<readonly Volume[]> {
  return (await readPages((page) => call('listVolumes', page))).flatMap(({ volumes }) => volumes);
}

export async function listStackBackups(stack: string): Promise<ListStackBackupsResponse> {
  const pages = await readPages(({ pageSize, pageToken }) => call('listStackBackups', { stack, pageSize, pageToken }));
  return { backups: pages.flatMap(({ backups }) => backups), failures: pages.flatMap(({ failures }) => failures) };
}

export async function listVolumeBackups(name: string): Promise<ListVolumeBackupsResponse> {
  const pages = await readPages(({ pageSize, pageToken }) => call('listVolumeBackups', { name, pageSize, pageToken }));
  return {
    snapshots: pages.flatMap(({ snapshots }) => snapshots),
    failures: pages.flatMap(({ failures }) => failures),
  };
}

async function readPages<Page extends { readonly nextPageToken?: string }>(
  read: (page: { pageSize: number; pageToken: string; stale: true }) => Promise<Page>,
): Promise<readonly Page[]> {
  const pages: Page[] = [];
  let pageToken = '';
  do {
    const page = await read({ pageSize: 0, pageToken, stale: true });
    pages.push(page);
    pageToken = page.nextPageToken ?? '';
  } while (pageToken !== '');
  return pages;
}
