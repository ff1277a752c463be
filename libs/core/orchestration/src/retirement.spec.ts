import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { urgentSuccessors } from './retirement.ts';

const DATA = { task: { container: { mounts: [{ type: 'volume', source: 'data', target: '/data' }] } } };
const serviceOf = (name, spec = {}) => aService({ spec: { annotations: { name }, ...spec } });
const after = (service) => ({ dependsOn: { services: [{ service, condition: 'started' }] } });

it('needs the images of the service that takes over and of all that it waits for, and no others', () => {
  const successors = [
    serviceOf('db'),
    serviceOf('cache'),
    serviceOf('migrate', after('db')),
    serviceOf('site', { ...DATA, ...after('migrate') }),
  ];
  const namesFor = (leaving) => urgentSuccessors([leaving], successors).map(({ spec }) => spec.annotations.name);
  expect(namesFor(serviceOf('web', DATA))).toEqual(['site', 'migrate', 'db']);
  expect(namesFor(serviceOf('web'))).toEqual([]);
});
