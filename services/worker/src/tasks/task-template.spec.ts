import { TemplateError } from '@skep/objects';
import { aTask } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { fillInTemplates } from './task-template.ts';

function hostnameWith(label: string): string {
  const spec = { container: { hostname: '{{index .Service.Labels "host"}}' } };
  const task = { ...aTask({ spec }), serviceLabels: { items: { host: label } } };
  const node = { hostname: 'w1', platform: { os: 'linux', architecture: 'amd64' } };
  return fillInTemplates(task, 'web.1.t', node).hostname;
}

it('refuses a host name to which a label adds a line', () => {
  expect(hostnameWith('db')).toBe('db');
  expect(() => hostnameWith('db\n192.0.2.1 other')).toThrow(TemplateError);
});
