import type { StackRevision } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import { STACK_LABEL } from '@skep/objects';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { formatTime } from '../components/format.ts';
import { Empty, Facts, Loaded, Notice, Section, Warnings } from '../components/layout.tsx';
import { ServiceTable } from '../components/lists.tsx';
import { Logs } from '../components/logs.tsx';
import { ProxyNotice, RouteLinks, useRouting } from '../components/route-links.tsx';
import { Traffic } from '../components/traffic.tsx';
import { countsOf } from '../session/cluster.ts';
import { useCall, useLoad } from '../session/hooks.ts';
import { listClusterVolumes, useTick } from '../session/polling.ts';
import { Origin, RevisionFacts, useRevisions } from './revisions.tsx';
import { useOutdated } from './stack-upgrade.tsx';
import { ClusterVolumes, LocalVolumes, SLOW_LISTING_PERIOD_MS, volumesOfStack } from './volume/volumes.tsx';

interface Props {
  readonly name: string;
  readonly services: readonly ServiceSummary[];
}

/** Where the application is reached, what runs, and whether its data is safe. */
export function StackHome({ name, services }: Props): VNode {
  const routing = useRouting();
  const revisions = useRevisions(name);
  const outdated = useOutdated(name).map(({ service, tag, sinceAtMs = 0, note }) => (
    <p key={service}>
      {service}{' '}
      <span class="muted">
        {tag}, since {formatTime(sinceAtMs)}. {note}
      </span>
    </p>
  ));
  const isOwn = ({ stack }: { readonly stack: string }): boolean => stack === name;
  const current = revisions.value && <CurrentRevision revisions={revisions.value.revisions} />;
  // A `found` revision only records the state that a deploy found, so it is no release to mark on the charts.
  const releases = (revisions.value?.revisions ?? [])
    .filter(({ cause }) => cause !== 'found')
    .map(({ number, meta }) => ({ atMs: meta.createdAtMs, label: `#${number}` }));
  return (
    <>
      {routing.value?.routes.some(isOwn) && <ProxyNotice proxy={routing.value.proxy} />}
      <Facts
        isList
        facts={[
          ['URLs', <RouteLinks key="urls" routing={routing} where={isOwn} />],
          ['Current revision', current ?? <span class="muted">{revisions.error ?? '…'}</span>],
          ...(outdated.length > 0 ? [['Newer images', outdated] as const] : []),
        ]}
      />
      {routing.value?.routes.some(isOwn) && (
        <Traffic subject={{ kind: 'stack-traffic', id: name }} releases={releases} />
      )}
      <Section title="Services">
        <ServiceTable services={services} empty={<Empty title="No services" />} />
      </Section>
      <StackVolumes name={name} services={services} />
      <Section title="Logs">
        <Logs name={name} selection={{ services: services.map(({ id }) => id).sort(), tasks: [] }} />
      </Section>
    </>
  );
}

function CurrentRevision({ revisions }: { readonly revisions: readonly StackRevision[] }): VNode {
  const [newest] = revisions;
  if (newest === undefined) return <>none recorded</>;
  const good = revisions.find(({ state }) => state === 'succeeded');
  return (
    <>
      <div class="title">
        <Link href={`/stacks/${encodeURIComponent(newest.stack)}/revisions`}>Revision {newest.number}</Link>
        <RevisionFacts revision={newest} />
      </div>
      <Origin revision={newest} />
      {newest.state === 'failed' && good && <p class="muted">Revision {good.number} was the last to succeed.</p>}
    </>
  );
}

function StackVolumes({ name, services }: Props): VNode {
  // A volume is created when its first task starts, so the lists also reload when more or fewer services run.
  const moment = `${useTick(SLOW_LISTING_PERIOD_MS)} ${services.filter((one) => countsOf(one).running > 0).length}`;
  const local = useCall('listLocalVolumes', { names: [], withSizes: false, stale: true }, moment);
  const provisioned = useLoad(listClusterVolumes, '', moment);
  const shared = provisioned.value?.filter(({ spec }) => spec.annotations.labels[STACK_LABEL] === name) ?? [];
  return (
    <Section title="Volumes">
      <Warnings texts={local.value?.warnings} />
      <Loaded from={local}>
        {({ volumes }) => (
          <LocalVolumes
            volumes={volumesOfStack(volumes, name, services)}
            empty={<p class="muted">This stack has no local volumes.</p>}
          />
        )}
      </Loaded>
      {provisioned.error !== undefined && local.error === undefined && <Notice tone="bad">{provisioned.error}</Notice>}
      {shared.length > 0 && <ClusterVolumes volumes={shared} />}
    </Section>
  );
}
