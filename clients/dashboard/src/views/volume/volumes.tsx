import type { LocalVolume, LocalVolumeState, Volume } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { useFilter } from '../../components/filter.tsx';
import { countOf, describeSchedule, formatBytes, formatTime } from '../../components/format.ts';
import { Empty, Loaded, Page, Section, Warnings } from '../../components/layout.tsx';
import { ServiceLinks } from '../../components/service-links.tsx';
import { Badge, NodeLink, type Tone } from '../../components/status.tsx';
import { idOf, Table } from '../../components/table.tsx';
import { cluster } from '../../session/cluster.ts';
import { useCall, useLoad } from '../../session/hooks.ts';
import { listClusterVolumes, useTick } from '../../session/polling.ts';

/** How often volumes are listed again. Each listing asks the engine of every node. */
export const LISTING_PERIOD_MS = 5_000;
/** For pages that tend to stay open, and are not mainly about volumes. */
export const SLOW_LISTING_PERIOD_MS = 15_000;

const TONES: Record<LocalVolumeState, Tone> = {
  pinned: 'good',
  unpinned: 'idle',
  released: 'idle',
  missing: 'bad',
  'node-down': 'bad',
  'node-removed': 'bad',
  moving: 'busy',
  'backing-up': 'busy',
  restoring: 'busy',
};

export function Volumes(): VNode {
  const { field, matches } = useFilter('Filter volumes');
  const tick = useTick(LISTING_PERIOD_MS);
  const local = useCall('listLocalVolumes', { names: [], withSizes: false, stale: true }, tick);
  const provisioned = useLoad(listClusterVolumes, '', tick);
  return (
    <Page title="Volumes" actions={field}>
      <Warnings texts={local.value?.warnings} />
      <Loaded from={local}>
        {({ volumes }) => (
          <LocalVolumes
            volumes={volumes.filter(({ name, hostname, services }) => matches(name, hostname, ...services))}
            empty={
              volumes.length > 0 ? (
                <Empty title="No local volume matches the filter" />
              ) : (
                <Empty title="No local volumes yet">A named volume is created when a task first mounts it.</Empty>
              )
            }
          />
        )}
      </Loaded>
      {provisioned.value !== undefined && provisioned.value.length > 0 && (
        <Section title="Cluster volumes">
          <ClusterVolumes
            volumes={provisioned.value.filter(({ spec }) => matches(spec.annotations.name, spec.driver))}
          />
        </Section>
      )}
    </Page>
  );
}

/** A stack's own volumes, and external ones that its services mount. */
export function volumesOfStack(
  volumes: readonly LocalVolume[],
  stack: string,
  services: readonly ServiceSummary[],
): readonly LocalVolume[] {
  const names = new Set(services.map(({ name }) => name));
  return volumes.filter((one) => one.stack === stack || one.services.some((user) => names.has(user)));
}

export function LocalVolumes({
  volumes,
  empty,
}: {
  readonly volumes: readonly LocalVolume[];
  readonly empty: VNode;
}): VNode {
  return (
    <Table
      rows={volumes}
      keyOf={({ name }) => name}
      empty={empty}
      columns={[
        ['Volume', ({ name }) => <Link href={`/volumes/${encodeURIComponent(name)}`}>{name}</Link>],
        ['State', (volume) => <VolumeBadge volume={volume} />],
        ['Node', (volume) => <VolumePlace volume={volume} />],
        ['Last backup', describeLastBackup],
        ['Schedule', ({ backupSchedule }) => describeSchedule(backupSchedule)],
        ['Verified backup', describeVerifiedBackup],
        ['Used by', (volume) => <VolumeUsers volume={volume} />],
      ]}
    />
  );
}

export function ClusterVolumes({ volumes }: { readonly volumes: readonly Volume[] }): VNode {
  return (
    <Table
      rows={volumes.toSorted((a, b) => a.spec.annotations.name.localeCompare(b.spec.annotations.name))}
      keyOf={idOf}
      empty={<Empty title="No cluster volume matches the filter" />}
      columns={[
        ['Volume', ({ spec }) => <strong>{spec.annotations.name}</strong>],
        ['Driver', ({ spec }) => spec.driver],
        ['Size', ({ pluginVolume }) => formatBytes(pluginVolume?.capacityBytes || undefined)],
        ['Nodes', ({ attachments }) => attachments.map(({ nodeId }) => cluster().nameOfNode(nodeId)).join(', ') || '–'],
        [
          'State',
          ({ spec, pluginVolume, removing, problem }) => (
            <>
              <Badge tone={problem === '' ? 'idle' : 'bad'}>
                {removing ? 'removing' : pluginVolume === undefined ? 'creating' : spec.availability}
              </Badge>{' '}
              {problem}
            </>
          ),
        ],
      ]}
    />
  );
}

export function VolumeBadge({ volume: { state, doubt, verifying } }: { readonly volume: LocalVolume }): VNode {
  if (state === 'pinned' && doubt !== undefined) return <Badge tone="bad">in doubt</Badge>;
  if (state === 'pinned' && verifying === true) return <Badge tone="busy">verifying</Badge>;
  return <Badge tone={TONES[state]}>{state.replace('-', ' ')}</Badge>;
}

export function VolumePlace({ volume: { nodeId, hostname, copies } }: { readonly volume: LocalVolume }): VNode {
  if (cluster().nodes.has(nodeId)) return <NodeLink id={nodeId} />;
  return <>{hostname || (copies.length > 1 ? countOf(copies.length, 'node') : (copies[0]?.hostname ?? '–'))}</>;
}

export function VolumeUsers({ volume: { services, containers } }: { readonly volume: LocalVolume }): VNode {
  return <ServiceLinks names={services} others={containers} />;
}

export function describeLastBackup({ backedUpAtMs, backedUpAtNodeMs }: LocalVolume): string {
  const doubt = backedUpAtNodeMs === undefined ? '' : ` or ${formatTime(backedUpAtNodeMs)} (clocks differed)`;
  return backedUpAtMs === undefined ? 'never' : `${formatTime(backedUpAtMs)}${doubt}`;
}

/** When the backup was taken, and how much its verification proved. */
export function describeVerifiedBackup({ verified, verificationFailed }: LocalVolume): string {
  const failure = verificationFailed === true ? '; the last try failed' : '';
  if (verified === undefined) return `none${failure}`;
  const checks = [
    ...(verified.passedHealthCheck ? ['health check'] : []),
    ...(verified.passedCheckCommand ? ['check command'] : []),
  ];
  return `${formatTime(verified.takenAtMs)} (${checks.join(' and ') || 'no check'})${failure}`;
}
