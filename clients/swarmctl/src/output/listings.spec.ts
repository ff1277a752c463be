import { aNode, anId } from '@skep/objects/testing';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runCommandLine } from '../../testing/captured-terminal.ts';
import { FakeManager } from '../../testing/fake-manager.ts';

let manager: FakeManager;
const swarmctl = (...args: readonly string[]) => runCommandLine(['--host', manager.address, ...args]);
const outOf = async (...args: readonly string[]) => (await swarmctl(...args)).out;

beforeEach(async () => {
  manager = await FakeManager.start();
  manager.nodes.push(
    aNode({ id: anId('worker2'), description: { hostname: 'w-10' }, spec: { labels: { disk: 'ssd' } } }),
  );
  for (const [name, ...more] of [
    ['web-10', '--label', 'tier=front'],
    ['web-2', '--label', 'tier=front', '--label', 'new'],
    ['agent', '--mode', 'global'],
  ]) {
    await swarmctl('service', 'create', '-dq', '--name', name ?? '', ...more, 'nginx:1');
  }
});
afterEach(() => manager.stop());

describe('a listing', () => {
  it('is ordered by name, numbers in it by their size', async () => {
    expect(await outOf('service', 'ls', '--format', '{{.Name}}')).toBe('agent\nweb-2\nweb-10\n');
  });

  it.each([
    { filters: ['name=web'], want: ['web-2', 'web-10'] },
    { filters: ['name=web-2', 'name=agent'], want: ['agent', 'web-2'] },
    { filters: ['label=tier=front'], want: ['web-2', 'web-10'] },
    { filters: ['label=tier', 'label=new'], want: ['web-2'] },
    { filters: ['mode=global'], want: ['agent'] },
    { filters: ['mode=global', 'name=web'], want: [] },
  ])('with $filters has $want', async ({ filters, want }) => {
    const flags = filters.flatMap((filter) => ['-f', filter]);
    const out = await outOf('service', 'ls', '--format', '{{.Name}}', ...flags);
    expect(out).toBe(want.map((name) => `${name}\n`).join(''));
  });

  it('is printed by a template, with whole ids, or in columns under a header', async () => {
    const only = ['-f', 'name=agent'];
    expect(await outOf('service', 'ls', ...only, '--format', '{{.ID}}: {{ .Replicas }}')).toBe(
      `${anId('agent')}: 1/1\n`,
    );
    expect(JSON.parse(await outOf('service', 'ls', ...only, '--format', '{{json .}}'))).toMatchObject({
      ID: anId('agent'),
      Mode: 'global',
    });
    expect(await outOf('service', 'ls', ...only, '--format', 'table {{.Name}}\\t{{.Image}}')).toBe(
      'NAME      IMAGE\nagent     nginx:1\n',
    );
  });

  it('of tasks can be narrowed to a node and a state', async () => {
    const name = ['--format', '{{.Name}} {{.DesiredState}}'];
    expect(await outOf('service', 'ps', 'web-2', ...name, '-f', 'node=node-1')).toBe('web-2.1 Running\n');
    expect(await outOf('service', 'ps', 'web-2', ...name, '-f', 'node=w-10')).toBe('');
    expect(await outOf('task', 'ls', '-q', '-f', 'desired-state=shutdown')).toBe('');
    expect(await outOf('node', 'ls', '--format', '{{.Hostname}}', '-f', 'node.label=disk=ssd')).toBe('w-10\n');
  });

  it.each([
    [
      ['service', 'ls', '-f', 'color=red'],
      /Invalid value "color=red" for --filter. Expected NAME=VALUE, where NAME is one of id, name, label, mode\./,
    ],
    [
      ['service', 'ls', '--format', '{{.Color}}'],
      /Unknown field "\{\{\.Color\}\}" in --format\. Expected one of \.ID, \.Name, /,
    ],
    [
      ['service', 'ls', '--format', '{{with .}}'],
      /Unsupported expression "\{\{with \.\}\}" in --format\. Expected \{\{\.FIELD\}\}/,
    ],
  ])('refuses %j', async (args, message) => {
    const { code, out, err } = await swarmctl(...args);
    expect({ code, out }).toEqual({ code: 2, out: '' });
    expect(err).toMatch(message);
  });
});

describe('inspect', () => {
  it('prints fields of the object, whatever their capitals', async () => {
    const format = '{{.Spec.Annotations.Name}} {{json .spec.mode}} {{.updateStatus.state}}';
    expect(await outOf('service', 'inspect', '-f', format, 'web-2', 'agent')).toBe(
      'web-2 {"kind":"replicated","replicas":1} <no value>\nagent {"kind":"global"} <no value>\n',
    );
  });
});
