import { Resolver } from 'node:dns/promises';
import type { DnsLookups, TxtRecord } from '@skep/ports';
import { enclosingNamesOf } from './enclosing-names.ts';

const QUERY_DEADLINE_MS = 3_000;
const ALIASES_MAX = 8;
const NAME_SERVERS_MAX = 13;

/** Asks these servers, or else the system's. A failure gives no values. */
type Query = (name: string, type: 'A' | 'AAAA' | 'CNAME' | 'NS' | 'TXT', servers?: string[]) => Promise<string[]>;

export function createDnsLookups(query: Query = queryDns): DnsLookups {
  return { followAliases: (name) => followAliases(query, name), isPropagated: (record) => isPropagated(query, record) };
}

async function followAliases(query: Query, start: string): Promise<string> {
  const aliasOf = async (name: string): Promise<string | undefined> => (await query(name, 'CNAME'))[0]?.toLowerCase();
  let name = await aliasOf(start);
  // A wildcard CNAME answers for every name that has no record yet. It delegates nothing.
  if (name === undefined || name === (await aliasOf(start.replace(/^[^.]+/, '_skep-absent')))) return start;
  for (let count = 0; count < ALIASES_MAX; count += 1) {
    const next = await aliasOf(name);
    if (next === undefined) return /^[\w.-]+$/.test(name) ? name : start;
    name = next;
  }
  return start;
}

/** A recursive resolver is not asked for the record, because it would cache its absence. */
async function isPropagated(query: Query, { zone, name, value }: TxtRecord): Promise<boolean> {
  const hasRecord = async (server: string): Promise<boolean> => {
    const addresses = (await Promise.all([query(server, 'A'), query(server, 'AAAA')])).flat();
    return addresses.length > 0 && (await query(name, 'TXT', addresses)).includes(value);
  };
  for (const apex of enclosingNamesOf(zone)) {
    const servers = (await query(apex, 'NS')).slice(0, NAME_SERVERS_MAX);
    if (servers.length > 0) return (await Promise.all(servers.map(hasRecord))).every(Boolean);
  }
  return false;
}

/** Each query has a resolver of its own, so that nothing is cached. */
const queryDns: Query = async (name, type, servers) => {
  const resolver = new Resolver({ timeout: QUERY_DEADLINE_MS / 3, tries: 2 });
  const timer = setTimeout(() => resolver.cancel(), QUERY_DEADLINE_MS);
  try {
    if (servers !== undefined) resolver.setServers(servers);
    if (type === 'TXT') return (await resolver.resolveTxt(name)).map((parts) => parts.join(''));
    return await resolver.resolve(name, type);
  } catch {
    return [];
  } finally {
    clearTimeout(timer);
  }
};
