import { expect, it } from 'vitest';
import { emptyServiceSpec } from '../index.ts';
import { SAVED_VOLUME_LABEL, withKeptSavedMounts } from './saved-mounts.ts';

const mount = (source, target, labels = {}) => ({ type: 'volume', source, target, volume: { labels } });
const SAVED = mount('cache_0123', '/data', { [SAVED_VOLUME_LABEL]: 'true' });

function specWith(mounts) {
  const spec = emptyServiceSpec('cache', 'redis:7');
  return { ...spec, task: { ...spec.task, container: { ...spec.task.container, mounts } } };
}

it.each([
  ['stays if the file has no mount', [], [SAVED]],
  ['takes the place of an anonymous volume', [mount('', '/data'), mount('', '/tmp')], [SAVED, mount('', '/tmp')]],
  ['gives way to a named volume', [mount('named', '/data')], [mount('named', '/data')]],
])('a saved volume %s', (_, given, expected) => {
  expect(withKeptSavedMounts(specWith(given), specWith([SAVED, mount('old', '/old')]))).toEqual(specWith(expected));
});
