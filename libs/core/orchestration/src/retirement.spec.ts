import { aService } from '@skep/objects/testing';
import { expect, it } from 'vitest';
import { urgentSuccessors } from './retirement.ts';

const DATA = { task: { container: { mounts: [{ type: 'volume', source: 'data', target: '/data' }] } } };
const serviceOf = (name, spec = {}) => aService({ spec: { annotations: { name }, ...spec } });
const after = (service) => ({ dependsOn: { services: [{ service, condition: 'started' }] } });

it('needs the images of the service that takes over, of all that it waits for, and those that change', () => {
  const successors = [
    serviceOf('db'),
    serviceOf('cache'),
    { ...serviceOf('queue', { task: { container: { image: 'queue:2' } } }), current: serviceOf('queue').spec },
    serviceOf('migrate', after('db')),
    serviceOf('site', { ...DATA, ...after('migrate') }),
  ];
  const namesFor = (leaving) => urgentSuccessors([leaving], successors).map(({ spec }) => spec.annotations.name);
  expect(namesFor(serviceOf('web', DATA))).toEqual(['site', 'migrate', 'db', 'queue']);
  expect(namesFor(serviceOf('web'))).toEqual([]);
});
