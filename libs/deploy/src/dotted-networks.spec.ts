import { emptyNetworkSpec, emptyServiceSpec, STACK_LABEL } from '@skep/objects';
import { expect, it } from 'vitest';
import { withDottedNetworks } from './dotted-networks.ts';

const NAME = 'meet_meet-jitsi';
const stored = (name, stack = 'meet') => ({ spec: { annotations: { name, labels: { [STACK_LABEL]: stack } } } });

it.each([
  ['the dotted network of the stack', [stored('meet_meet.jitsi')], 'meet_meet.jitsi'],
  ['a new network without dots', [], NAME],
  ['the network without dots, if the stack has both', [stored(NAME), stored('meet_meet.jitsi')], NAME],
  ['no network of another stack', [stored('meet_meet.jitsi', 'other')], NAME],
])('uses %s', (_, network, name) => {
  const spec = emptyServiceSpec('meet_web', 'web:1');
  const networks = [{ target: NAME, aliases: ['web'] }];
  const services = [{ spec: { ...spec, task: { ...spec.task, networks } }, modePlace: '' }];
  const given = { networks: [emptyNetworkSpec(NAME)], volumes: [], files: [], services };
  const desired = withDottedNetworks('meet', given, { network });
  expect(desired.networks).toEqual([emptyNetworkSpec(name)]);
  expect(desired.services[0].spec.task.networks).toEqual([{ target: name, aliases: ['web'] }]);
});
