import { STACK_LABEL, VERSION_OF_LABEL } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { toEditableFile } from './editable-file.ts';

const stored = (name, createdAtMs, labels = {}) => ({
  id: name,
  meta: { createdAtMs },
  spec: { annotations: { name, labels: { [STACK_LABEL]: 'shop', ...labels } } },
});
const edit = (file, facts = {}) =>
  toEditableFile(JSON.stringify(file), {
    ...{ stack: 'shop', images: new Map(), usedFileIds: new Set(), secrets: [], configs: [] },
    ...facts,
  });

describe('a recorded file for editing', () => {
  it('keeps what needs nothing from outside', () => {
    const file = {
      services: { web: { image: 'web:1', environment: { PRICE: '$$5' } } },
      configs: { motd: { name: 'shop_motd', content: '$$HOME' }, theirs: { name: 'theirs', external: true } },
    };
    expect(edit(file, { configs: [stored('shop_motd', 1)] })).toEqual({ model: file, notes: [] });
  });

  it('has the running image instead of a build, and no profiles', () => {
    const services = { 'my.web': { build: { context: '/src' }, image: 'shop-web', profiles: ['debug'] } };
    const { model, notes } = edit({ services }, { images: new Map([['shop_my-web', 'shop-web:build-0b4f012fae64']]) });
    expect(model).toEqual({ services: { 'my.web': { image: 'shop-web:build-0b4f012fae64' } } });
    expect(notes).toEqual([expect.stringContaining('cannot build')]);
  });

  it('refers to the version of a secret that is in use, or else to the newest', () => {
    const file = {
      secrets: { key: { name: 'shop_key', file: '/src/key' }, lost: { name: 'shop_lost', file: '/lost' } },
    };
    const secrets = [stored('shop_key', 1), stored('shop_key.v2', 2, { [VERSION_OF_LABEL]: 'shop_key' })];
    const expected = (name) => ({ secrets: { key: { name, external: true }, lost: file.secrets.lost } });
    expect(edit(file, { secrets }).model).toEqual(expected('shop_key.v2'));
    expect(edit(file, { secrets, usedFileIds: new Set(['shop_key']) }).model).toEqual(expected('shop_key'));
  });
});
