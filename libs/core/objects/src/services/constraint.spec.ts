import { describe, expect, it } from 'vitest';
import { meetsConstraint, parseConstraint, parseSpreadDescriptor, spreadValueOf } from './constraint.ts';
import { aNode } from '../testing/builders.ts';

describe('parseConstraint', () => {
  it.each([
    ['node.labels.disk==ssd', { key: 'node.labels', label: 'disk', operator: '==', values: ['ssd'] }],
    [' Node.Role != Worker ', { key: 'node.role', label: '', operator: '!=', values: ['Worker'] }],
    [
      'engine.labels.com.example.rack == a b',
      { key: 'engine.labels', label: 'com.example.rack', operator: '==', values: ['a b'] },
    ],
    ['node.labels.x != a==b', { key: 'node.labels', label: 'x', operator: '!=', values: ['a==b'] }],
    [
      'node.labels.disk IN (ssd, nvme )',
      { key: 'node.labels', label: 'disk', operator: 'in', values: ['ssd', 'nvme'] },
    ],
    ['node.hostname not in(a)', { key: 'node.hostname', label: '', operator: 'not in', values: ['a'] }],
    ['node.labels.gpu exists', { key: 'node.labels', label: 'gpu', operator: 'exists', values: [] }],
    ['engine.labels.gpu !exists ', { key: 'engine.labels', label: 'gpu', operator: '!exists', values: [] }],
    ['node.labels.speed > 2.5', { key: 'node.labels', label: 'speed', operator: '>', values: ['2.5'] }],
    ['node.ip == 10.1.0.0/16', { key: 'node.ip', label: '', operator: '==', values: ['10.1.0.0/16'] }],
    ['node.platform.arch==x86_64', { key: 'node.platform.arch', label: '', operator: '==', values: ['x86_64'] }],
  ])('takes %j apart', (text, constraint) => {
    expect(parseConstraint(text)).toEqual({ kind: 'constraint', constraint });
  });

  it.each([
    ['', 'one of the keys', 1],
    ['node.role = worker', '==, !=, in (…), not in (…), exists, !exists, > or <', 11],
    ['node.role', '==, !=', 10],
    ['node.role ==', 'a value after ==', 13],
    ['node.role == boss', 'worker or manager as the role', 14],
    ['node.labels. == x', 'one of the keys', 1],
    ['  node.colour == red', 'one of the keys', 3],
    ['node.labels.speed >= 2', '==, !=', 19],
    ['node.labels.speed > fast', 'a number after >', 21],
    ['node.hostname < 2', 'a label before <', 17],
    ['node.role in worker', 'values in parentheses after in', 14],
    ['node.role in (worker', 'a closing parenthesis', 21],
    ['node.role in (worker, boss)', 'worker or manager as the role', 23],
    ['node.labels.a in (x,,y)', 'a value between the commas', 21],
    ['node.labels.a exists yes', 'nothing after exists', 22],
    ['node.ip == 10.0.0.0/33', 'an IP address or a network in CIDR format', 12],
  ])('refuses %j and says what is wanted and where', (text, wanted, position) => {
    expect(parseConstraint(text)).toEqual({
      kind: 'problem',
      wanted: expect.stringMatching(
        new RegExp(`^${wanted.replace(/[()!=|]/g, '\\$&')}.* at character ${position}$`),
      ) as unknown,
      position,
    });
  });
});

describe('meetsConstraint', () => {
  const node = aNode({ spec: { labels: { disk: 'SSD', speed: '7', empty: '' } }, description: { hostname: 'Alpha' } });
  const stranger = aNode({ description: undefined });

  it.each([
    ['node.labels.disk == ssd', node, true],
    ['node.labels.disk != ssd', node, false],
    ['node.labels.zone == a', node, false],
    ['node.labels.zone != a', node, true],
    ['node.hostname == alpha', node, true],
    ['node.platform.arch == x86_64', node, true],
    [`node.id == ${node.id.toUpperCase()}`, node, true],
    ['node.labels.disk in (hdd, ssd)', node, true],
    ['node.labels.disk not in (hdd, ssd)', node, false],
    ['node.labels.zone in (a)', node, false],
    ['node.labels.zone not in (a)', node, true],
    ['node.labels.empty exists', node, true],
    ['node.labels.zone exists', node, false],
    ['node.labels.zone !exists', node, true],
    ['node.labels.speed > 6.5', node, true],
    ['node.labels.speed < 7', node, false],
    ['node.labels.disk > 1', node, false],
    ['node.labels.empty < 1', node, false],
    ['node.labels.zone < 1', node, false],
    ['node.ip == 10.0.0.1', node, true],
    ['node.ip == 10.0.0.0/8', node, true],
    ['node.ip != 10.0.0.0/8', node, false],
    ['node.ip in (192.168.0.0/16, 10.0.0.0/24)', node, true],
    ['node.ip == fd00::/8', node, false],
    ['node.ip == fd00::/8', aNode({ status: { address: 'fd00::1:2' } }), true],
    ['node.ip == fd00:0:0:0:0:0:1:2', aNode({ status: { address: 'fd00::1:2' } }), true],
    ['node.hostname == alpha', stranger, false],
    ['engine.labels.rack != a', stranger, true],
  ])('%s', (text, candidate, want) => {
    const parsed = parseConstraint(text);
    if (parsed.kind === 'problem') throw new Error(parsed.wanted);
    expect(meetsConstraint(candidate, parsed.constraint)).toBe(want);
  });
});

describe('parseSpreadDescriptor', () => {
  it('takes labels of nodes and engines, and nothing else', () => {
    expect(parseSpreadDescriptor('node.labels.zone')).toEqual({ key: 'node.labels', label: 'zone' });
    expect(parseSpreadDescriptor('engine.labels.rack')).toEqual({ key: 'engine.labels', label: 'rack' });
    expect(parseSpreadDescriptor('node.hostname')).toBeUndefined();
  });

  it('puts nodes without the label into one group', () => {
    expect(spreadValueOf(aNode(), { key: 'node.labels', label: 'zone' })).toBe('');
    expect(spreadValueOf(aNode({ spec: { labels: { zone: 'a' } } }), { key: 'node.labels', label: 'zone' })).toBe('a');
  });
});
