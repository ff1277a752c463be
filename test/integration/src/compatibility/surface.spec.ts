import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import { recordingsOf, RELEASES, ROOT } from '@skep/testing/releases';
import { readSurface } from './surface.ts';

const KINDS = 'rpc field enum command alias argument flag variable yaml metric label'.split(' ');

/** Fields that neither this build nor the previous release needs. Their numbers are reserved. */
const REMOVED_FIELDS = `JoiningMachine.follows_encryption ListProblemsRequest.newer_kinds TaskObservations.listens
  Register.takes_network_changes Register.takes_assignment_parts Register.takes_spec_sources
  NodeDirectives.credentials_by_registry CredentialsByRegistry.items Release.awaits_client
  NodeDescription.takes_files NodeDescription.resolves_images NodeDescription.opens_tunnels
  NodeDescription.serves_api_sockets NodeDescription.prepulls_images NodeDescription.transfers_layers
  NodeDescription.mounts_projects
  ProxyDescription.probes_ports ProxyDescription.extended_options ProxyDescription.maintenance_pages`.split(/\s+/);

/** Each has its upgrade step in the changelog. */
const REMOVED_FLAGS = ['stack config --send-files', 'stack deploy --no-send-files', 'stack plan --no-send-files'];

const isRemoved = (line: string) =>
  REMOVED_FIELDS.some((name) => line.startsWith(`field skep.v1.${name} `)) ||
  REMOVED_FLAGS.some((flag) => line === `flag swarmctl ${flag}`);

let offered = new Set<string>();
beforeAll(async () => {
  offered = new Set(await readSurface(ROOT));
});

describe.each(RELEASES)('compared with release $name, this build', (release) => {
  const released = readFileSync(`${recordingsOf(release)}/surface.txt`, 'utf8')
    .trimEnd()
    .split('\n');

  it('has recorded every kind of item from the release', () => {
    expect(new Set(released.map((line) => line.split(' ')[0]))).toEqual(new Set(KINDS));
  });

  it.each(KINDS)('still offers every %s of the release', (kind) => {
    const missing = released.filter((line) => line.startsWith(`${kind} `) && !offered.has(line));
    expect(missing.filter((line) => !isRemoved(line))).toEqual([]);
  });
});
