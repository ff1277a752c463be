import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { withShownMonitor, withStoredMonitor } from './shown-monitor.ts';

it.each([
  [{ state: 'updating', holdReason: 'answers: 5xx' }, 65_000],
  [{ state: 'rollback-started', failedPaths: { items: [] } }, 65_000],
  [{ state: 'rollback-completed', failedPaths: { items: [] } }, 5_000],
  [{ state: 'updating', holdReason: 'dependency: db' }, 5_000],
])('shows the update %j a monitor period of %d ms, and stores only a changed one', (updateStatus, monitorMs) => {
  const service = aService({ spec: { update: { monitorMs: 5_000 } }, updateStatus });
  const { spec } = withShownMonitor(service);
  expect(spec.update.monitorMs).toBe(monitorMs);
  expect(withStoredMonitor(spec, service).update.monitorMs).toBe(5_000);
  expect(withStoredMonitor({ ...spec, update: { monitorMs: 9_000 } }, service).update.monitorMs).toBe(9_000);
});
