import type { NodeSpec } from '@skep/contracts';
import type { NodeSummary } from '@skep/dashboard-model';
import type { VNode } from 'preact';
import { Action } from '../../components/action.tsx';
import { formatBytes, formatCores } from '../../components/format.ts';
import { Facts, Loaded, NotFound, Page, Section, Warnings } from '../../components/layout.tsx';
import { TaskTable } from '../../components/lists.tsx';
import { Plan } from '../../components/plan.tsx';
import { NodeBadge, Problems } from '../../components/status.tsx';
import { UsageCharts } from '../../components/usage.tsx';
import { cluster, hasRole, problemsAbout } from '../../session/cluster.ts';
import { useCall } from '../../session/hooks.ts';
import { useTick } from '../../session/polling.ts';
import { call, withFreshRead } from '../../session/socket.ts';
import { LocalVolumes, SLOW_LISTING_PERIOD_MS } from '../volume/volumes.tsx';
import { Doctor } from './doctor.tsx';
import { labelsOf, versionOf } from './nodes.tsx';

export function NodePage({ reference }: { readonly reference: string }): VNode {
  const picture = cluster();
  const node = picture.nodes.get(reference) ?? [...picture.nodes.values()].find(({ name }) => name === reference);
  if (node === undefined) return <NotFound what="node" />;
  const { id } = node;
  const labels = labelsOf(node);
  return (
    <Page
      title={node.name}
      parent={['/nodes', 'Nodes']}
      status={<NodeBadge node={node} />}
      actions={hasRole('admin') && <NodeActions node={node} />}
    >
      <Problems problems={problemsAbout('node', node.id)} isLinked={false} />
      <Facts
        facts={[
          ['Role', node.role],
          ['Address', node.address],
          ['Capacity', node.hasWorker ? `${formatCores(node.nanoCpus)}, ${formatBytes(node.memoryBytes)}` : ''],
          ['Skep', versionOf(node)],
          ['Reboot', describeRebootNeed(node)],
          ['Docker Engine', node.engine],
          ['Labels', labels.length === 0 ? '' : <pre>{labels.join('\n')}</pre>],
        ]}
      />
      {node.hasWorker && (
        <>
          <UsageCharts id={id} request={{ grouping: 'node', services: [], nodes: [id], history: true }} />
          <PinnedVolumes id={id} />
          <Doctor nodeIds={[id]} />
          <Section title="Tasks">
            <TaskTable tasks={picture.tasksOnNode(id)} />
          </Section>
        </>
      )}
    </Page>
  );
}

function PinnedVolumes({ id }: { readonly id: string }): VNode {
  const tick = useTick(SLOW_LISTING_PERIOD_MS);
  const local = useCall('listLocalVolumes', { names: [], withSizes: false, stale: true }, tick);
  return (
    <Section title="Pinned volumes">
      <Warnings texts={local.value?.warnings} />
      <Loaded from={local}>
        {({ volumes }) => (
          <LocalVolumes
            volumes={volumes.filter(({ nodeId }) => nodeId === id)}
            empty={<p class="muted">No volume is pinned to this node.</p>}
          />
        )}
      </Loaded>
    </Section>
  );
}

function describeRebootNeed({ hasWorker, rebootRequired }: NodeSummary): string {
  if (rebootRequired === undefined) return hasWorker ? 'not reported' : '';
  return rebootRequired ? 'required; run "swarmctl cluster reboot --if-required"' : 'not required';
}

function NodeActions({ node }: { readonly node: NodeSummary }): VNode {
  const { id, name, availability } = node;
  const saveLabels = async (form: FormData): Promise<void> =>
    changeSpec(id, { labels: parseLabels(form.get('labels') as string) });
  return (
    <>
      <Action label="Set labels" title={`Labels of ${name}`} run={saveLabels}>
        <label>
          One NAME=VALUE on each line
          <textarea
            name="labels"
            rows={6}
            spellcheck={false}
            autocapitalize="off"
            defaultValue={labelsOf(node).join('\n')}
          />
        </label>
      </Action>
      {availability !== 'active' && (
        <Action label="Activate" title={`Activate ${name}?`} run={() => changeSpec(id, { availability: 'active' })}>
          <p>The node gets new tasks again.</p>
        </Action>
      )}
      {availability !== 'drain' && (
        <Action
          label="Drain"
          title={`Drain ${name}?`}
          tone="danger"
          run={() => changeSpec(id, { availability: 'drain' })}
        >
          <DrainPreview id={id} />
        </Action>
      )}
    </>
  );
}

function DrainPreview({ id }: { readonly id: string }): VNode {
  const plan = useCall('planChanges', {
    changes: [{ kind: 'node-availability', reference: id, availability: 'drain' }],
  });
  return <Loaded from={plan}>{(value) => <Plan plan={value} nothing="No task would move" />}</Loaded>;
}

function parseLabels(text: string): Readonly<Record<string, string>> {
  const lines = text.split('\n').map((line) => line.trim());
  const pairs = lines.filter(Boolean).map((line) => {
    const [name = '', ...value] = line.split('=');
    return [name.trim(), value.join('=').trim()] as const;
  });
  const repeated = pairs.find(([name], index) => pairs.findIndex(([other]) => other === name) !== index);
  if (repeated !== undefined) throw new Error(`The label "${repeated[0]}" is given twice. Remove one of the lines.`);
  return Object.fromEntries(pairs);
}

function changeSpec(nodeId: string, change: Partial<NodeSpec>): Promise<void> {
  return withFreshRead(async () => {
    const { meta, spec } = (await call('getNode', { reference: nodeId })).node;
    await call('updateNode', { nodeId, versionIndex: meta.versionIndex, spec: { ...spec, ...change } });
  });
}
