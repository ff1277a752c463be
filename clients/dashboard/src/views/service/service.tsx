import type { GetServiceResponse } from '@skep/contracts';
import type { ServiceSummary } from '@skep/dashboard-model';
import { formerVersions, routesOf } from '@skep/objects';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { formatBytes, formatCpu, formatPorts } from '../../components/format.ts';
import { Gone } from '../../components/gone.tsx';
import { Facts, Loaded, Page, Section, Tabs } from '../../components/layout.tsx';
import { describeCounts, TaskTable } from '../../components/lists.tsx';
import { Logs } from '../../components/logs.tsx';
import { RouteLinks, useRouting } from '../../components/route-links.tsx';
import { Problems, ServiceBadge } from '../../components/status.tsx';
import { Traffic } from '../../components/traffic.tsx';
import { UsageCharts } from '../../components/usage.tsx';
import { cluster, hasRole, problemsAbout } from '../../session/cluster.ts';
import { useCall } from '../../session/hooks.ts';
import { ServiceActions } from './actions.tsx';
import { Rollout } from './rollout.tsx';
import { Variables } from './variables.tsx';
import { Versions } from './versions.tsx';

interface ServiceProps {
  readonly id: string;
  readonly tab: string | undefined;
}

export function ServicePage({ id, tab }: ServiceProps): VNode {
  const { services } = cluster();
  const service = services.get(id) ?? [...services.values()].find(({ name }) => name === id);
  return service === undefined ? (
    <Gone kind="service" reference={id} />
  ) : (
    <Service service={service} id={id} tab={tab} />
  );
}

function Service({ service, id, tab }: ServiceProps & { readonly service: ServiceSummary }): VNode {
  const tasks = cluster().tasksOfService(service.id);
  const lastChangeAtMs = tasks.reduce((newest, { atMs }) => Math.max(newest, atMs), 0);
  const details = useCall(
    'getService',
    { reference: service.id, stale: true },
    `${service.versionIndex} ${lastChangeAtMs}`,
  );
  const hasRoutes = details.value !== undefined && routesOf(details.value.service.spec).length > 0;
  const base = `/services/${id}`;
  return (
    <Page
      title={service.name}
      parent={['/services', 'Services']}
      status={<ServiceBadge service={service} />}
      actions={hasRole('operator') && <ServiceActions service={service} details={details.value} />}
    >
      <Problems problems={problemsAbout('service', service.id)} isLinked={false} />
      <Rollout service={service} details={details.value} />
      <Tabs
        tabs={[
          [base, 'Tasks'],
          [`${base}/logs`, 'Logs'],
          [`${base}/versions`, 'Versions'],
          [`${base}/settings`, 'Settings'],
        ]}
      />
      {tab === undefined && (
        <>
          <Facts
            facts={[
              ['Tasks', describeCounts(service)],
              ['Image', <code>{service.image}</code>],
              ...(hasRoutes ? [['URLs', <ServiceUrls key="urls" id={service.id} />] as const] : []),
              ['Ports', formatPorts(service.ports)],
              [
                'Stack',
                service.stack && <Link href={`/stacks/${encodeURIComponent(service.stack)}`}>{service.stack}</Link>,
              ],
            ]}
          />
          {hasRoutes && <ServiceTraffic {...details.value} />}
          <UsageCharts
            id={service.id}
            request={{ grouping: 'service', services: [service.id], nodes: [], history: true }}
          />
          <Section title="Tasks">
            <TaskTable tasks={tasks} />
          </Section>
        </>
      )}
      {tab === 'logs' && <Logs name={service.name} selection={{ services: [service.id], tasks: [] }} />}
      {tab === 'versions' && <Loaded from={details}>{(found) => <Versions service={found.service} />}</Loaded>}
      {tab === 'settings' && <Loaded from={details}>{(found) => <Settings {...found} />}</Loaded>}
    </Page>
  );
}

function ServiceUrls({ id }: { readonly id: string }): VNode {
  return <RouteLinks routing={useRouting()} where={({ serviceId }) => serviceId === id} />;
}

function ServiceTraffic({ service }: GetServiceResponse): VNode {
  const current = { version: 1, sinceAtMs: service.meta.createdAtMs, ...service.history };
  const releases = [current, ...formerVersions(service)].map((one) => ({
    atMs: one.sinceAtMs,
    label: `v${one.version}`,
  }));
  return <Traffic subject={{ kind: 'service-traffic', id: service.id }} releases={releases} />;
}

function Settings({ service }: GetServiceResponse): VNode {
  const { spec, endpoint } = service;
  const { container, resources, placement } = spec.task;
  const lines = (texts: readonly string[]): VNode | string => (texts.length === 0 ? '' : <pre>{texts.join('\n')}</pre>);
  const amounts = ({ nanoCpus = 0, memoryBytes = 0 } = {}): string =>
    [nanoCpus && `${formatCpu(nanoCpus)} CPU`, memoryBytes && formatBytes(memoryBytes)].filter(Boolean).join(', ');
  const files = [...(container.files?.secrets ?? []), ...(container.files?.configs ?? [])];
  return (
    <Facts
      isList
      facts={[
        ['Image', lines([container.image])],
        ['Command', lines([[...container.command, ...container.args].join(' ')].filter(Boolean))],
        ['Environment', <Variables key={service.id} service={service} />],
        ['Mounts', lines(container.mounts.map(({ type, source, target }) => `${source || type} → ${target}`))],
        ['Secrets and configs', lines(files.map(({ name, target }) => `${name} → ${target}`))],
        ['Virtual IPs', lines(endpoint.virtualIps.map(({ address }) => address))],
        ['Limits', amounts(resources?.limits)],
        ['Reservations', amounts(resources?.reservations)],
        ['Constraints', lines(placement?.constraints ?? [])],
        ['Labels', lines(Object.entries(spec.annotations.labels).map((pair) => pair.join('=')))],
      ]}
    />
  );
}
