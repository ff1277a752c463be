import type { PublishFinding } from '@skep/contracts';
import { aNode, aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { describeNode } from './cluster/node-description.ts';
import { describeService } from './services/service-description.ts';

const about = { serviceId: aService().id, protocol: 'tcp', publishedPort: 80 } as const;
const findings: PublishFinding[] = [
  { ...about, code: 'port-held', message: 'It is held.' },
  { ...about, code: 'late-listener', message: 'It is open.' },
];
const node = aNode({ description: { publishFindings: { findings } } });

it('says of a node which ports are not open there, and warns of who came too late for one that is', () => {
  const text = describeNode(node, [], 0);
  expect(text).toMatch(/^Ports not open: +It is held\.$/m);
  expect(text).toMatch(/^Warning: +It is open\.$/m);
});

it('says the same of a service, with the node', () => {
  const text = describeService(aService(), { serviceId: about.serviceId, runningTasks: 1, desiredTasks: 1 }, 0, [node]);
  expect(text).toMatch(/^Not open on: +node-1: It is held\.$/m);
  expect(text).toMatch(/^Warning: +node-1: It is open\.$/m);
});
