import { aNetwork, aService } from '@skep/objects/testing';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { runCommandLine } from '../../../testing/captured-terminal.ts';
import { FakeManager } from '../../../testing/fake-manager.ts';

let manager: FakeManager;

beforeEach(async () => {
  manager = await FakeManager.start();
  manager.operations = { listNetworks: async () => ({ networks: [aNetwork()], uses: [], nextPageToken: '' }) };
  const annotations = { name: 'web', labels: { 'b.c': '2', a: '1' } };
  const container = { image: 'app:1', env: ['A=1', 'B=2'] };
  manager.put(aService({ spec: { annotations, mode: { kind: 'replicated', replicas: 2 }, task: { container } } }).spec);
});

afterEach(() => manager.stop());

const inspect = (format: string) =>
  runCommandLine(['service', 'inspect', '-f', format, 'web'], { environment: { SKEP_HOST: manager.address } });

it.each([
  ['{{.Spec.Name}} {{.spec.annotations.name}} {{.Spec.Mode.Replicated.Replicas}}', 'web web 2'],
  ['{{.Spec.TaskTemplate.ContainerSpec.Image}}', 'app:1'],
  ['{{.Spec.Labels.missing}} {{.PreviousSpec.Name}}', '<no value> <no value>'],
  ['{{range .Spec.TaskTemplate.ContainerSpec.Env}}[{{.}}]{{end}}', '[A=1][B=2]'],
  ['{{range .Spec.TaskTemplate.ContainerSpec.Mounts}}{{.Source}}{{end}}', ''],
  ['{{range $k, $v := .Spec.Labels}}{{$k}}={{$v}} {{$.Spec.Name}};{{end}}', 'a=1 web;b.c=2 web;'],
  [
    '{{range $l := .Spec.Labels}}{{range $i, $e := $.spec.task.container.env}}{{$l}}{{$i}} {{end}}{{end}}',
    '10 11 20 21 ',
  ],
])('prints %s', async (format, expected) => {
  expect(await inspect(format)).toEqual({ code: 0, out: `${expected}\n`, err: '' });
});

it.each([
  ['{{.Spec.TaskTemplate.Typo}}', 'Cannot use "{{.Spec.TaskTemplate.Typo}}"'],
  ['{{range .Spec.Labels}}', 'has no end'],
  ['{{end}}', 'Unsupported expression "{{end}}"'],
  ['{{$k}}', 'Unknown variable "$k"'],
  ['{{range .Spec.Name}}{{end}}', 'Cannot range over .Spec.Name'],
])('refuses %s', async (format, message) => {
  expect(await inspect(format)).toEqual({ code: 2, out: '', err: expect.stringContaining(message) });
});
