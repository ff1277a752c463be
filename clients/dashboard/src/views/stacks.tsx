import type { ServiceSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { Link } from 'wouter-preact';
import { byName, countOf, formatPorts } from '../components/format.ts';
import { Empty, NotFound, Page, Tabs } from '../components/layout.tsx';
import { RouteLinks, useRouting } from '../components/route-links.tsx';
import { Badge, Problems } from '../components/status.tsx';
import { Table } from '../components/table.tsx';
import { cluster, countsOf, hasRole, problemsAbout } from '../session/cluster.ts';
import { Revisions } from './revisions.tsx';
import { StackBackups } from './stack-backups/stack-backups.tsx';
import { StackHome } from './stack-home.tsx';
import { UpgradeAction, UpgradeStatus } from './stack-upgrade.tsx';

export function Stacks(): VNode {
  const routing = useRouting();
  const groups = Map.groupBy(cluster().services.values(), ({ stack }) => stack);
  const stacks = [...groups].map(([name, services]) => ({ name, services })).filter(({ name }) => name !== '');
  return (
    <Page
      title="Stacks"
      actions={
        hasRole('operator') && (
          <Link href="/deploy" class="button primary">
            Deploy a stack
          </Link>
        )
      }
    >
      <Table
        rows={stacks.sort(byName)}
        keyOf={({ name }) => name}
        empty={<Empty title="No stacks yet">A stack is the services of one Compose file.</Empty>}
        columns={[
          ['Stack', ({ name }) => <Link href={`/stacks/${encodeURIComponent(name)}`}>{name}</Link>],
          ['State', ({ services }) => <StackBadge services={services} />],
          ['Services', ({ services }) => services.length],
          ['URLs', ({ name }) => <RouteLinks routing={routing} where={({ stack }) => stack === name} />],
          ['Ports', ({ services }) => formatPorts(services.flatMap(({ ports }) => ports)) || '–'],
        ]}
      />
    </Page>
  );
}

export function StackPage({ name, tab }: { readonly name: string; readonly tab: string | undefined }): VNode {
  const services = [...cluster().services.values()].filter(({ stack }) => stack === name);
  if (services.length === 0) return <NotFound what="stack" />;
  const path = `/stacks/${encodeURIComponent(name)}`;
  const actions = (
    <>
      <UpgradeAction stack={name} />
      <Link href={`/deploy?stack=${encodeURIComponent(name)}`} class="button primary">
        Edit
      </Link>
    </>
  );
  return (
    <Page
      title={name}
      parent={['/stacks', 'Stacks']}
      status={<StackBadge services={services} />}
      actions={hasRole('operator') && actions}
    >
      <Problems problems={problemsAbout('stack', name)} />
      {hasRole('operator') && <UpgradeStatus stack={name} services={services} />}
      <Tabs
        tabs={[
          [path, 'Home'],
          [`${path}/revisions`, 'Revisions'],
          [`${path}/backups`, 'Backups'],
        ]}
      />
      {tab === 'revisions' && <Revisions stack={name} />}
      {tab === 'backups' && <StackBackups stack={name} services={services} />}
      {tab !== 'revisions' && tab !== 'backups' && <StackHome name={name} services={services} />}
    </Page>
  );
}

export function StackBadge({ services }: { readonly services: readonly ServiceSummary[] }): VNode {
  const problems = problemsAbout('stack', services[0]?.stack ?? '');
  const counts = services.map(countsOf);
  const hasErrors = problems.some(({ severity }) => severity === 'error');
  if (!hasErrors && counts.some(({ unknown }) => unknown > 0)) return <Badge tone="warn">affected</Badge>;
  if (problems.length === 0) {
    if (counts.some(({ running, desired }) => running < desired)) return <Badge tone="busy">starting</Badge>;
    return counts.some(({ running }) => running > 0) ? (
      <Badge tone="good">running</Badge>
    ) : (
      <Badge tone="idle">idle</Badge>
    );
  }
  return <Badge tone={hasErrors ? 'bad' : 'warn'}>{countOf(problems.length, 'problem')}</Badge>;
}
