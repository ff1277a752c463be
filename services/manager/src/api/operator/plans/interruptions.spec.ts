import { describe, expect, it } from 'vitest';
import { StackWorld } from '../../../../testing/stack-world.ts';

describe.each([{}, { mode: 'replicated-job' }])('the plan of a drain while a migration runs (%j)', (deploy) => {
  async function migrating() {
    const world = new StackWorld();
    world.outcome = 'running';
    await world.release({
      mig: { image: 'once', restart: 'no', deploy },
      web: { image: 'web', depends_on: { mig: { condition: 'service_completed_successfully' } } },
    });
    const { nodeId } = world.started.findLast(({ serviceName }) => serviceName === 'shop_mig');
    const plan = async (reference) => {
      const changes = [{ kind: 'node-availability', reference, availability: 'drain' }];
      const { services } = await world.control.planChanges({ changes });
      return services.map(({ name, tasks, warning }) => [name, tasks.map(({ deed }) => deed), warning]);
    };
    return { world, node: world.store.view.get('node', nodeId), plan };
  }
  const cutOff = [['shop_mig', ['stop'], expect.stringContaining('cut off and fails')]];

  it('warns that it fails, and starts nothing that waits for it', async () => {
    const { node, plan } = await migrating();
    expect(await plan(node.id)).toEqual(cutOff);
  });

  it("does not count on an earlier drain's deadline", async () => {
    const { world, node, plan } = await migrating();
    const spec = { ...node.spec, availability: 'drain', drainDeadlineMs: 3_600_000 };
    await world.control.updateNode({ nodeId: node.id, versionIndex: node.meta.versionIndex, spec });
    expect(await plan(node.id)).toEqual(cutOff);
  });

  it('does not take its end on another node for a consequence', async () => {
    const { world, node, plan } = await migrating();
    const other = world.store.view.list('node').find(({ id }) => id !== node.id);
    expect((await plan(other.id)).flatMap(([, deeds]) => deeds)).not.toContain('create');
  });
});
