import { aNode } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { admit } from './admit.ts';

/** Asks for a manager on a node whose demotion ends during the network check. Returns the last message. */
async function admitDuringDemotion(isJoining) {
  let node = aNode({ id: 'n3', role: 'manager', description: { hostname: 'three' } });
  node = { ...node, spec: { ...node.spec, role: 'worker' } };
  const control = {
    getNode: async () => ({ node }),
    listNodes: async () => ({ nodes: [node], nextPageToken: '' }),
    updateNode: async ({ spec }) => (node = { ...node, spec }),
    promoteNode: async () => (node = { ...node, role: 'manager', spec: { ...node.spec, role: 'manager' } }),
    getManagerStatus: async () => ({ members: [{ nodeId: 'n3', voter: node.role === 'manager' }] }),
    diagnoseNetwork: async () => {
      node = { ...node, role: node.spec.role };
      return { findings: [] };
    },
  };
  const messages = [];
  await admit(
    { control },
    { name: 'admin@three', run: async () => '' },
    { identity: { nodeId: 'n3' }, hostname: 'three', isJoining },
    { role: 'manager', timeoutMs: 0, progress: { note: (text) => messages.push(text) } },
  ).catch((error) => messages.push(error.message));
  return messages.at(-1);
}

it('promotes a joining node again while its failed promotion is being taken back', async () => {
  expect(await admitDuringDemotion(true)).toContain('three is ready, as a manager');
});

it('does not accept a member that is being demoted as a manager', async () => {
  expect(await admitDuringDemotion(false)).toContain('three is already a worker');
});
