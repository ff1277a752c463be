import type { GetSeriesResponse, LocalVolume, SeriesSubject, StackRevision } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { byName, countOf, formatTime } from '../components/format.ts';
import { Empty, Section } from '../components/layout.tsx';
import { RouteLinks, useRouting } from '../components/route-links.tsx';
import { Sparkline } from '../components/sparkline.tsx';
import { Badge, ServiceBadge } from '../components/status.tsx';
import { Table } from '../components/table.tsx';
import { cluster, problemsAbout } from '../session/cluster.ts';
import { type Loading, useCall, useLoad } from '../session/hooks.ts';
import { useTick } from '../session/polling.ts';
import { useSeries } from '../session/series.ts';
import { call } from '../session/socket.ts';
import { RevisionBadge } from './revisions.tsx';
import { useOutdated } from './stack-upgrade.tsx';
import { StackBadge } from './stacks.tsx';
import { SLOW_LISTING_PERIOD_MS } from './volume/volumes.tsx';

/** The most applications that are shown. One call reads the traffic series of this many. */
const APPLICATIONS_MAX = 24;
const MINUTE_MS = 60_000;

/** A stack, or a service with a route outside any stack. */
interface Application {
  readonly name: string;
  readonly href: string;
  readonly subject: SeriesSubject;
  readonly services: readonly ServiceSummary[];
  readonly badge: VNode;
  readonly hasProblems: boolean;
  readonly hasRoutes: boolean;
}

export function Applications(): VNode {
  const routing = useRouting();
  const all = listApplications(new Set(routing.value?.routes.map(({ serviceId }) => serviceId)));
  const shown = all.slice(0, APPLICATIONS_MAX);
  // Sorted by name, so that a new problem, which reorders the list, does not cause everything to be read again.
  const sorted = shown.toSorted(byName);
  const subjects = sorted.flatMap(({ subject, hasRoutes }) => (hasRoutes ? subject : []));
  const stacks = sorted.flatMap(({ subject }) => (subject.kind === 'stack-traffic' ? subject.id : []));
  const traffic = useSeries('hour', subjects);
  const releases = useLoad(() => loadReleases(stacks), stacks.join(), useTick());
  const volumesTick = useTick(SLOW_LISTING_PERIOD_MS);
  const volumes = useCall('listLocalVolumes', { names: [], withSizes: false, stale: true }, volumesTick);
  const outdated = new Set(useOutdated('', SLOW_LISTING_PERIOD_MS).map(({ service }) => service));
  const stateOf = ({ badge, services }: Application): VNode => (
    <>
      {badge} {services.some(({ name }) => outdated.has(name)) && <Badge tone="idle">newer image</Badge>}
    </>
  );
  const spanMs = traffic.value === undefined ? 0 : measuredMs(traffic.value);
  const minutes = Math.round(spanMs / MINUTE_MS);
  const chartOf = ({ subject }: Application): VNode =>
    once(traffic, ({ series, stepMs, endAtMs }) => (
      <Sparkline
        points={series[subjects.indexOf(subject)]?.points ?? []}
        stepMs={stepMs}
        startAtMs={endAtMs - spanMs}
        endAtMs={endAtMs}
      />
    ));
  return (
    <Section title="Applications">
      <div class="applications">
        <Table
          rows={shown}
          keyOf={({ href }) => href}
          empty={<Empty title="No applications yet">Stacks appear here, and other services that have a route.</Empty>}
          columns={[
            ['Application', ({ name, href }) => <Link href={href}>{name}</Link>],
            [
              'URL',
              ({ services }) => (
                <RouteLinks routing={routing} where={({ serviceId }) => services.some(({ id }) => id === serviceId)} />
              ),
            ],
            ['State', stateOf],
            [minutes ? `Requests, last ${minutes} min` : 'Requests', (one) => (one.hasRoutes ? chartOf(one) : '–')],
            [
              'Last release',
              (one) => once(releases, (found) => <Release {...one} revision={found.get(one.subject.id)} />),
            ],
            ['Verified backup', (one) => once(volumes, (found) => <VerifiedBackup {...one} volumes={found.volumes} />)],
          ]}
        />
      </div>
      {all.length > shown.length && (
        <p class="muted">
          The other {all.length - shown.length} are under <Link href="/stacks">Stacks</Link> and{' '}
          <Link href="/routes">Routes</Link>.
        </p>
      )}
    </Section>
  );
}

/** The applications, with those that have problems first, and then those that have routes. */
function listApplications(routedIds: ReadonlySet<string>): readonly Application[] {
  const groups = Map.groupBy(cluster().services.values(), ({ stack }) => stack);
  const lone = (groups.get('') ?? []).filter(({ id }) => routedIds.has(id));
  groups.delete('');
  const rank = ({ hasProblems, hasRoutes }: Application): number => (hasProblems ? 0 : hasRoutes ? 1 : 2);
  return [
    ...Array.from(
      groups,
      ([name, services]): Application => ({
        name,
        services,
        href: `/stacks/${encodeURIComponent(name)}`,
        subject: { kind: 'stack-traffic', id: name },
        badge: <StackBadge services={services} />,
        hasProblems: problemsAbout('stack', name).length > 0,
        hasRoutes: services.some(({ id }) => routedIds.has(id)),
      }),
    ),
    ...lone.map(
      (service): Application => ({
        name: service.name,
        services: [service],
        href: `/services/${service.id}`,
        subject: { kind: 'service-traffic', id: service.id },
        badge: <ServiceBadge service={service} />,
        hasProblems: problemsAbout('service', service.id).length > 0,
        hasRoutes: true,
      }),
    ),
  ].sort((a, b) => rank(a) - rank(b) || byName(a, b));
}

/** Each stack's newest revision. They are read one at a time, because a page's open calls are limited. */
async function loadReleases(stacks: readonly string[]): Promise<ReadonlyMap<string, StackRevision | undefined>> {
  const newest = new Map<string, StackRevision | undefined>();
  for (const stack of stacks) newest.set(stack, (await call('listRevisions', { stack, stale: true })).revisions[0]);
  return newest;
}

/** How much of the period has data, from the first point of any series, so that all charts share a scale. */
function measuredMs({ series, stepMs, startAtMs, endAtMs }: GetSeriesResponse): number {
  const firstAtMs = Math.min(endAtMs, ...series.map(({ points }) => (points[0]?.atMs ?? Infinity) - stepMs));
  return endAtMs - Math.max(firstAtMs, startAtMs);
}

/** A cell's content once its value has loaded. */
function once<T>({ value, error }: Loading<T>, show: (value: T) => VNode): VNode {
  if (value !== undefined) return show(value);
  return (
    <span class="muted" title={error}>
      {error === undefined ? '…' : 'unknown'}
    </span>
  );
}

function Release({ href, services, revision }: Application & { readonly revision: StackRevision | undefined }): VNode {
  if (revision === undefined) return <time>{formatTime(Math.max(...services.map((one) => one.releasedAtMs)))}</time>;
  return (
    <>
      <Link href={`${href}/revisions`}>Revision {revision.number}</Link>{' '}
      {revision.state !== 'succeeded' && <RevisionBadge revision={revision} />}
      <p class="muted">
        <time>{formatTime(revision.meta.createdAtMs)}</time>
        {revision.cause === 'rollback' && ', a rollback'}
      </p>
    </>
  );
}

/** An application is only as safe as its worst volume, so this shows the oldest backup, and what lacks one. */
function VerifiedBackup({ services, volumes }: Application & { readonly volumes: readonly LocalVolume[] }): VNode {
  const own = volumes.filter((volume) => services.some(({ name }) => volume.services.includes(name)));
  if (own.length === 0) return <span class="muted">no local volumes</span>;
  const times = own.flatMap(({ verified }) => verified?.takenAtMs ?? []);
  const lacking = own.length - times.length;
  return (
    <>
      {times.length > 0 && <time>{formatTime(Math.min(...times))}</time>}{' '}
      {lacking > 0 && <Badge tone="warn">none for {countOf(lacking, 'volume')}</Badge>}{' '}
      {own.some(({ verificationFailed }) => verificationFailed) && <Badge tone="bad">last try failed</Badge>}
      {own.some(({ verified }) => verified && !verified.passedHealthCheck && !verified.passedCheckCommand) && (
        <p class="muted">without a check</p>
      )}
    </>
  );
}
