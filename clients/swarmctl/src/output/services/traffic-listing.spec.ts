import { expect, it } from 'vitest';
import { trafficListing } from './traffic-listing.ts';

const IDLE = { spanMs: 60_000, requestCount: 0, clientErrorCount: 0, serverErrorCount: 0 };

it.each([
  ['unknown figures', {}, '- - - - -'],
  ['no requests', IDLE, '0.0 - - - -'],
  ['one request', { ...IDLE, requestCount: 1, clientErrorCount: 1 }, '0.02 100.0% 0.0% - -'],
  [
    'one error among many',
    { ...IDLE, requestCount: 6_000, serverErrorCount: 1, medianMs: 12, p95Ms: 1_480 },
    '100.0 0.0% <0.1% 12ms 1.5s',
  ],
])('shows a route with %s', (_, figures, cells) => {
  const { rows } = trafficListing([{ route: 'a.test', serviceName: 'web', ...figures }]);
  expect(rows[0].join(' ')).toBe(`a.test web ${cells}`);
});
