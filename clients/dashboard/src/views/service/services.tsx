import type { VNode } from 'preact';
import { useFilter } from '../../components/filter.tsx';
import { Empty, Page } from '../../components/layout.tsx';
import { ServiceTable } from '../../components/lists.tsx';
import { cluster } from '../../session/cluster.ts';

export function Services(): VNode {
  const { field, matches } = useFilter('Filter services');
  const all = [...cluster().services.values()];
  const empty =
    all.length > 0 ? (
      <Empty title="No service matches the filter" />
    ) : (
      <Empty title="No services yet">
        Deploy a stack, or run <code>swarmctl service create --name web nginx</code>.
      </Empty>
    );
  return (
    <Page title="Services" actions={field}>
      <ServiceTable services={all.filter(({ name, image }) => matches(name, image))} empty={empty} />
    </Page>
  );
}
