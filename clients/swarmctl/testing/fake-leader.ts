import { writeServices } from '@skep/deploy';

export const NO_WRITES = { created: [], updated: [], removed: [], retiring: [], warnings: [] };

export function anOperation(fields = {}) {
  const texts = { id: 'operation', kind: 'deploy', user: '', phase: 'ended', awaited: '', summary: '', error: '' };
  return { ...texts, startedAtMs: 0, timeoutMs: 0, changes: [], ...fields };
}

/** The Stacks handlers of a leader that writes each deploy to the FakeManager at once, and keeps no revision. */
export function fakeLeader(manager) {
  const handlers = manager.controlHandlers();
  const control = new Proxy({}, { get: (_, name) => (request) => handlers[name](request, {}) });
  return {
    beginDeploy: async () => ({ operation: anOperation({ phase: 'preparing' }) }),
    advanceDeploy: async () => ({}),
    prepareImage: async () => ({}),
    getOperation: async () => ({}),
    listRevisions: async () => ({ revisions: [] }),
    getMaintenance: async () => ({ enabled: false, unconfirmed: [] }),
    submitDeploy: async ({ changes, removals }) => {
      for (const removal of removals) await control.removeService(removal);
      const current = new Map([...manager.services.values()].map((one) => [one.spec.annotations.name, one]));
      const applied = await writeServices(control, changes, current, { onStep() {} });
      const namesOf = (wanted) =>
        applied.flatMap(({ service, action }) => (action === wanted ? service.spec.annotations.name : []));
      const removed = removals.map(({ reference }) => reference);
      const writes = { ...NO_WRITES, created: namesOf('created'), updated: namesOf('updated'), removed };
      return { operation: anOperation({ outcome: 'succeeded', writes }), warnings: [] };
    },
  };
}
