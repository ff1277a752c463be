import { expect, it } from 'vitest';
import { isSettingsName, settingsNameOf } from './build-settings.ts';

function nameOf(change = {}, project = '/kim/shop', stack = 'shop') {
  const additionalContexts = [{ name: 'lib', kind: 'folder', source: `${project}/lib` }];
  const build = { service: 'shop_web', image: 'lab.test:5000/app:1', context: `${project}/app`, additionalContexts };
  const settings = { dockerfile: 'Dockerfile', args: { A: '1', B: '2' }, labels: {}, extraHosts: [], platforms: [] };
  return settingsNameOf({ ...build, ...settings, ...change }, stack, project);
}

it('is the same for another checkout, and for keys that leave the image alone', () => {
  expect(nameOf()).toMatch(/^lab.test:5000\/app:settings-/);
  expect(isSettingsName(nameOf())).toBe(true);
  const same = { service: 'shop_cron', args: { B: '2', A: '1' }, dockerfile: './Dockerfile', noCache: true };
  expect(nameOf(same, '/home/lee/src/shop')).toBe(nameOf());
});

it.each([
  { target: 'tools' },
  { dockerfile: 'Other' },
  { dockerfileInline: 'FROM a' },
  { args: { A: '1' } },
  { context: '/kim/shop' },
  { labels: { a: 'b' } },
  { platforms: ['linux/arm64'] },
  { additionalContexts: [] },
  { image: 'lab.test:5000/app:2' },
])('changes with %j', (change) => {
  expect(nameOf(change)).not.toBe(nameOf());
});
