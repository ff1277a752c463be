import { expect, it } from 'vitest';
import { findNewerFeature } from './engine-features.ts';
import { eventFormat } from './events/engine-events.ts';
import { withUsageTotals } from './images/disk-usage.ts';
import { unservedEndpoint } from './unserved.ts';

const named = { DriverOpts: { 'com.docker.network.endpoint.ifname': 'lan0' } };

it.each([
  [48, 'GET /images/get', 'platform=a'],
  [52, 'POST /images/load', 'platform=a&platform=b'],
  [49, 'GET /images/a%2Fb/json', 'platform=a'],
  [50, 'DELETE /images/web', 'platforms=a'],
  [48, 'POST /build/prune', 'min-free-space=5'],
  [48, 'POST /containers/create', '', { NetworkingConfig: { EndpointsConfig: { a: null, b: named } } }],
  [48, 'POST /networks/a/connect', '', { EndpointConfig: { GwPriority: 1 } }],
  [55, 'POST /containers/a/update', '', { BlkioDeviceReadBps: [{ Path: '/dev/a', Rate: 1 }] }],
])('needs an engine with API 1.%i for %s?%s', (since, route, query, json) => {
  const [method, path] = route.split(' ');
  const request = { method, path, query: new URLSearchParams(query), json, apiMinor: 55 };
  expect(findNewerFeature(request, since - 1)?.apiMinor).toBe(since);
  expect(findNewerFeature(request, since)).toBeUndefined();
  expect(findNewerFeature({ ...request, apiMinor: 47 }, 41)).toBeUndefined();
  const json0 = { EndpointConfig: { GwPriority: 0, DriverOpts: null }, BlkioDeviceReadBps: [] };
  expect(findNewerFeature({ ...request, query: { 'min-free-space': '0' }, json: json0 }, 41)).toBeUndefined();
});

it.each([
  ['GET', '/nothing', 404],
  ['PUT', '/info', 404],
  ['GET', '/containers/a/checkpoints', 501],
  ['POST', '/plugins/acme/x/enable', 501],
  ['PUT', '/volumes/data', 501],
])('answers %s %s with %i', (method, path, status) => {
  expect(unservedEndpoint(method, path).status).toBe(status);
});

it('totals the disk usage of the kinds that were asked for', () => {
  const Images = [
    { Containers: 1, Size: 50, SharedSize: 10 },
    { Containers: 0, Size: 30, SharedSize: 10 },
  ];
  const Volumes = [{ UsageData: { RefCount: 0, Size: 7 } }, { UsageData: { RefCount: 1, Size: -1 } }];
  const usage = { LayersSize: 70, Images, Volumes, Containers: null, BuildCache: null };
  expect(withUsageTotals(usage, true)).toEqual({
    ImageUsage: { TotalCount: 2, ActiveCount: 1, TotalSize: 70, Reclaimable: 20, Items: Images },
    VolumeUsage: { TotalCount: 2, ActiveCount: 1, TotalSize: 7, Reclaimable: 7, Items: Volumes },
  });
  expect(withUsageTotals(usage, false)).toMatchObject({ ...usage, ImageUsage: { Items: undefined } });
});

it('sends events in the format that the client accepts', () => {
  expect(['*/*', 'application/jsonl, application/json-seq', 'application/json-seq'].map(eventFormat)).toEqual([
    { contentType: 'application/json', separator: '' },
    { contentType: 'application/jsonl', separator: '' },
    { contentType: 'application/json-seq', separator: '\x1e' },
  ]);
});
