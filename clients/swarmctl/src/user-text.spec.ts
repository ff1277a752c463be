import { aNode, anId, aService } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../testing/captured-terminal.ts';
import { FakeManager } from '../testing/fake-manager.ts';

const TEXT = 'x\u001b]0;title\u0007\u009b31m\u202e\r\nFORGED';
const ESCAPED = String.raw`x\u001b]0;title\u0007\u009b31m\u202e\r\nFORGED`;

let manager: FakeManager;

beforeEach(async () => {
  manager = await FakeManager.start();
  manager.nodes[0] = aNode({ id: anId('worker1'), description: { hostname: TEXT } });
  manager.operations = { listNetworks: async () => ({ networks: [], uses: [], nextPageToken: '' }) };
  const annotations = { name: 'web', labels: { 'com.docker.stack.namespace': TEXT, note: TEXT } };
  manager.put(aService({ spec: { annotations } }).spec);
});

afterEach(async () => {
  await manager.stop();
});

const swarmctl = (...args: string[]) => runCommandLine(args, { environment: { SKEP_HOST: manager.address } });

describe('control characters in labels and host names', () => {
  it.each([
    'stack ls',
    'stack ls -q',
    'node ls',
    'node ls --format {{.Hostname}}',
    'service ps web',
    'service inspect --pretty web',
  ])('are escaped by %s', async (line) => {
    const { out } = await swarmctl(...line.split(' '));
    expect(out).toContain(ESCAPED);
    expect(out).not.toMatch(/(?!\n)\p{Cc}|^FORGED/mu);
  });

  it('keep their value in JSON, and in a field that a program reads', async () => {
    const { out } = await swarmctl('service', 'inspect', 'web');
    expect(JSON.parse(out)).toMatchObject([{ spec: { annotations: { labels: { note: TEXT } } } }]);
    expect(out).not.toContain('\u009b');
    expect((await swarmctl('service', 'inspect', '-f', '{{.spec.annotations.labels.note}}', 'web')).out).toBe(
      `${TEXT}\n`,
    );
  });
});

describe('inspect --format', () => {
  it.each([
    ['{{.Spec.Title}}', /\.Spec has no field "Title"\. Its fields are \.annotations, \.task, /],
    ['{{json .nothing}}', /the object has no field "nothing"\. Its fields are \.id, /],
    ['{{.updateStatus.stat}}', /Its fields are \.state, /],
    ['{{.spec.mode.replicated}}', /Its fields are \.kind, \.replicas/],
    ['{{.id.short}}', /\.id has no fields/],
    ['{{.endpoint.ports.name}}', /\.endpoint\.ports is a list/],
    ['id {{.id', /Expected \{\{\.FIELD\}\}/],
  ])('refuses %s', async (format, message) => {
    const { code, out, err } = await swarmctl('service', 'inspect', '-f', format, 'web');
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toMatch(message);
  });

  it.each([
    '{{.updateStatus.state}}',
    '{{.spec.annotations.labels.absent}}',
    '{{.spec.mode.maxConcurrent}}',
    '{{.endpoint.ports.0.targetPort}}',
  ])('accepts %s, which is not set', async (format) => {
    expect(await swarmctl('service', 'inspect', '-f', format, 'web')).toEqual({
      code: 0,
      out: '<no value>\n',
      err: '',
    });
  });
});
