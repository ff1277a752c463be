import { readStackFile } from '@skep/compose';
import { findLostVariables } from '@skep/deploy';
import { describe, expect, it } from 'vitest';
import { submit } from '../../../../testing/deploy-world.ts';
import { StackWorld } from '../../../../testing/stack-world.ts';

/** Each step takes the service "web", variables and files. The option holds for the first deploy. */
function cluster({ recordsNames = true } = {}) {
  const world = new StackWorld();
  const [control, stacks] = [world.client('Control'), world.client('Stacks')];
  const read = (web, environment = {}, files = {}) => {
    const texts = [web].flat().map((one) => (one.services ? one : { services: { web: { image: 'web:1', ...one } } }));
    const readBytes = (name) => {
      if (files[name] === undefined) throw Object.assign(new Error('missing'), { code: 'ENOENT' });
      return Buffer.from(files[name]);
    };
    const sources = texts.map((text, at) => ({ name: `/${at}.yml`, bytes: Buffer.from(JSON.stringify(text)) }));
    return readStackFile(sources, { stack: 'shop', environment, readBytes });
  };
  const deploy = async (...checkout) => {
    const { networks, services, config, variables } = read(...checkout);
    await submit(
      control,
      { stack: 'shop', desired: { networks, services, volumes: [], files: [] } },
      { stacks, file: config, ...(recordsNames && { variables }) },
    );
    recordsNames = true;
    await world.pass(15);
  };
  const refusals = async (...checkout) => {
    const { config, variables } = read(...checkout);
    const problems = await findLostVariables(control, stacks, { stack: 'shop', file: config, variables });
    return problems.map(({ message }) => message);
  };
  return { world, read, deploy, refusals };
}

const SET = { PW: 'hunter2' };
const LOST = [expect.stringMatching(/^\S+:1:\d+: variable PW is not set, but has a value.* PW=$/)];
const env = (text) => ({ environment: { KEY: text } });
const OPTIONAL = { env_file: [{ path: 'a.env', required: false }] };

describe.each([
  ['that has recorded its names', true],
  ['of an earlier release', false],
])('over a revision %s', (_, recordsNames) => {
  it.each([
    [env('${PW}')],
    [env('$PW')],
    [env('${PW:-changeme}')],
    [env('${COMPOSE_PROJECT_NAME:+${PW}}')],
    [env('${PW:+on}')],
    [{ environment: ['URL=postgres://app:${PW}@db/app'] }],
    [[{ environment: ['KEY=${PW}'] }, { environment: ['MORE=1'] }]],
    [{ environment: ['PW'] }],
    [{ image: 'web:${PW:-latest}' }],
    [{ command: 'serve --password ${PW} --quiet' }],
    [{ build: { args: { TOKEN: '${PW}' } } }],
    [{ build: { args: ['PW'] } }],
    [{ env_file: 'a.env' }, { '/a.env': 'KEY=x${PW}' }],
    [{ env_file: 'a.env' }, { '/a.env': 'PW' }],
  ])('%j needs the variable, or an empty one', async (web, files = {}) => {
    const { deploy, refusals } = cluster({ recordsNames });
    expect(await refusals(web, {}, files)).toEqual([]);
    await deploy(web, SET, files);
    expect(await refusals(web, {}, files)).toEqual(LOST);
    expect(await refusals(web, { PW: '' }, files)).toEqual([]);
    await deploy(web, { PW: '' }, files);
    expect(await refusals(web, {}, files)).toEqual([]);
  });

  it.each([
    ['may be missing', env('${PW:-}')],
    ['is no longer used', env('plain')],
    ['is overridden', [env('${PW}'), env('plain')]],
    ['is in an inactive service', { services: { web: { image: 'a' }, b: { profiles: ['b'], image: 'b${PW}' } } }],
  ])('a variable that %s is no fault', async (_, web) => {
    const { deploy, refusals } = cluster({ recordsNames });
    await deploy(env('${PW}'), SET);
    expect(await refusals(web)).toEqual([]);
  });

  it('an optional env file must stay, and may be empty', async () => {
    const { deploy, refusals } = cluster({ recordsNames });
    await deploy(OPTIONAL, {}, { '/a.env': 'PW=hunter2' });
    expect(await refusals(OPTIONAL)).toEqual([expect.stringMatching(/\.\/a\.env is missing.* has PW\. Restore/)]);
    expect(await refusals(OPTIONAL, {}, { '/a.env': '' })).toEqual([]);
  });

  it('the revision that a rollback has restored counts', async () => {
    const { world, deploy, refusals } = cluster({ recordsNames });
    await deploy(env('${PW}'), SET);
    await deploy(env('${PW}'), { PW: '' });
    await world.rollBack();
    expect(await refusals(env('${PW}'))).toEqual(LOST);
  });
});

it('lets a default change, and a variable go, where nothing was ever set', async () => {
  const { deploy, refusals } = cluster();
  await deploy({ ...OPTIONAL, ...env('a'), image: 'web:${TAG:-1}' });
  expect(await refusals({ ...OPTIONAL, image: 'web:${TAG:-2}' })).toEqual([]);
});

it('learns of a variable from a deploy that changes nothing', async () => {
  const { deploy, refusals } = cluster();
  await deploy({ ports: ['81:80'] });
  await deploy({ ports: ['${PW:-80}:80'] }, { PW: '81' });
  expect(await refusals({ ports: ['${PW:-80}:80'] })).toEqual(LOST);
});

it('guards a value that a new variable would replace', async () => {
  const { deploy, refusals } = cluster();
  await deploy(env('${FORMER}'), { FORMER: 'hunter2' });
  expect(await refusals(env('${PW}'))).toEqual(LOST);
});

it('keeps asking for a variable until a deploy without it has succeeded', async () => {
  const { deploy, refusals } = cluster();
  await deploy(env('${PW}'), SET);
  await deploy({ ...env('${PW}'), image: 'bad' }, { PW: '' });
  expect(await refusals(env('${PW}'))).toEqual(LOST);
});

it('follows a variable through .env', async () => {
  const { deploy, refusals } = cluster();
  const files = { '/.env': 'URL=db://${PW}' };
  await deploy(env('${URL}'), SET, files);
  expect(await refusals(env('${URL}'), {}, files)).toEqual(LOST);
});

it.each([
  [{ image: 'web:${PW}' }],
  [{ services: { web: { image: 'a', secrets: ['key'] } }, secrets: { key: { environment: 'PW' } } }],
])('names the variable without which %j is invalid', (web) => {
  expect(cluster().read(web).lines).toEqual([expect.stringMatching(/variable "?PW"? is not set/)]);
});
