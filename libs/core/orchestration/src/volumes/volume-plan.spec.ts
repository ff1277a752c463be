import { mustExist } from '@skep/base';
import type { Node, Volume, VolumeAttachment } from '@skep/contracts';
import { aNode, anId, aVolume, type DeepPartial } from '@skep/objects/testing';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { computeVolumePlan, type VolumePlan, type VolumeStep, withStepDone } from './volume-plan.ts';

const DRIVER = 'csi.test';

function node(name: string, over: DeepPartial<Node> = {}, isController = true): Node {
  const items = [{ name: DRIVER, pluginNodeId: `plugin-${name}`, isController }];
  return aNode({ id: anId(name), description: { hostname: name, volumePlugins: { items } }, ...over });
}

const w1 = node('w1');
const w2 = node('w2');
const down: Node = { ...w2, status: { ...w2.status, state: 'down' } };
const plain = aNode({ id: anId('w3') });

function at(name: string, state: VolumeAttachment['state']): VolumeAttachment {
  return { nodeId: anId(name), state, pluginNodeId: `plugin-${name}`, context: {} };
}

function summarise(plan: VolumePlan): string {
  if (plan.kind === 'forget') return 'forget';
  if (plan.kind === 'note') {
    const { creating, attachments } = plan.volume;
    const states = attachments.map(({ nodeId, state }) => `${state} ${nodeId.slice(0, 2)}`);
    return `note ${[creating ? 'creating' : 'new', ...states].join(', ')}`;
  }
  const steps = plan.steps.map(({ action, nodeId, targetNodeId }) => {
    return `${action} ${targetNodeId.slice(0, 2)} by ${nodeId.slice(0, 2)}`.replace('  ', ' ');
  });
  return [...steps, ...(plan.problem === '' ? [] : [`(${plan.problem})`])].join(', ') || 'nothing';
}

interface Case {
  readonly name: string;
  readonly volume?: DeepPartial<Volume>;
  readonly nodes?: readonly Node[];
  readonly needed?: readonly string[];
  readonly want: string;
}

const fresh = { pluginVolume: undefined, creating: false } as const;

describe('the plan for a volume', () => {
  it.each<Case>([
    { name: 'that is new: the intent to create it is stored first', volume: fresh, want: 'note creating' },
    { name: 'that is being created', volume: { pluginVolume: undefined }, want: 'create by w1' },
    {
      name: 'whose plugin no node has',
      volume: fresh,
      nodes: [plain],
      want: `(no ready node runs the controller of plugin ${DRIVER})`,
    },
    { name: 'that nobody needs', want: 'nothing' },
    { name: 'that a node needs', needed: ['w2'], want: 'note creating, attaching w2' },
    {
      name: 'that is attaching',
      volume: { attachments: [at('w2', 'attaching')] },
      needed: ['w2'],
      want: 'attach w2 by w1',
    },
    { name: 'where it is needed', volume: { attachments: [at('w2', 'attached')] }, needed: ['w2'], want: 'nothing' },
    {
      name: 'for one node, while another has it',
      volume: { attachments: [at('w1', 'unmounting')] },
      needed: ['w2'],
      want: 'unmount w1 by w1',
    },
    {
      name: 'for several nodes',
      volume: { spec: { scope: 'multi' }, attachments: [at('w1', 'attached')] },
      needed: ['w1', 'w2'],
      want: 'note creating, attached w1, attaching w2',
    },
    {
      name: 'that is needed no more',
      volume: { attachments: [at('w1', 'attached')] },
      want: 'note creating, unmounting w1',
    },
    { name: 'that is detaching', volume: { attachments: [at('w2', 'detaching')] }, want: 'detach w2 by w1' },
    {
      name: 'on a node that is down: it may still write',
      volume: { attachments: [at('w2', 'unmounting')] },
      nodes: [w1, down],
      want: '(node w2 still has it attached and is down)',
    },
    {
      name: 'on a node that was removed',
      volume: { attachments: [at('w9', 'attached')] },
      want: 'note creating, detaching w9',
    },
    { name: 'to be removed, before it was created', volume: { ...fresh, removing: true }, want: 'forget' },
    {
      name: 'to be removed, that may have been created: only the plugin can tell',
      volume: { pluginVolume: undefined, removing: true },
      want: 'create by w1',
    },
    { name: 'to be removed', volume: { removing: true }, want: 'delete by w1' },
    {
      name: 'to be removed, while a node has it',
      volume: { removing: true, attachments: [at('w1', 'detaching')] },
      want: 'detach w1 by w1',
    },
  ])('$name', ({ volume, nodes = [w1, w2, plain], needed = [], want }) => {
    const neededOn = new Set(needed.map(anId));
    expect(summarise(computeVolumePlan(aVolume(volume), { nodes, neededOn }))).toBe(want);
  });
});

/** A plugin that performs every step. If `isNoted` is false, it reports a failure, so the volume is unchanged. */
function carryOut(volume: Volume, step: VolumeStep, isNoted: boolean): Volume | undefined {
  const made = { handle: 'h', capacityBytes: 0, context: {}, accessibleTopologies: [] };
  return isNoted ? withStepDone(volume, step, { pluginVolume: made, attachmentContext: {} }) : volume;
}

describe('a volume over time', () => {
  const needs = fc.array(fc.tuple(fc.subarray(['w1', 'w2']), fc.nat({ max: 6 }), fc.boolean()), { maxLength: 12 });

  it.each(['single', 'multi'] as const)(
    'of scope %s is only where it may be, and comes where it is needed',
    (scope) => {
      fc.assert(
        fc.property(needs, fc.boolean(), (phases, removing) => {
          let volume: Volume | undefined = aVolume({ ...fresh, spec: { scope } });
          const advance = (needed: readonly string[], isNoted: boolean): void => {
            if (volume === undefined) return;
            const plan = computeVolumePlan(volume, { nodes: [w1, w2], neededOn: new Set(needed.map(anId)) });
            if (plan.kind === 'forget') volume = undefined;
            else if (plan.kind === 'note') volume = plan.volume;
            else if (plan.steps[0] !== undefined) volume = carryOut(volume, plan.steps[0], isNoted);
            if (scope === 'single') expect(volume?.attachments.length ?? 0).toBeLessThanOrEqual(1);
          };
          for (const [needed, turns, isNoted] of phases)
            for (let turn = 0; turn < turns; turn += 1) advance(needed, isNoted);
          for (let turn = 0; turn < 20; turn += 1) advance(['w2'], true);
          expect(mustExist(volume, 'the volume').attachments).toMatchObject([
            { nodeId: anId('w2'), state: 'attached' },
          ]);
          volume = { ...mustExist(volume, 'the volume'), removing };
          for (let turn = 0; turn < 20; turn += 1) advance([], true);
          expect(volume === undefined).toBe(removing);
        }),
      );
    },
  );
});
