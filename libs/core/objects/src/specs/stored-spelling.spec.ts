import { expect, it } from 'vitest';
import { STACK_LABEL } from '../services/stack.ts';
import { withStoredSpelling } from './stored-spelling.ts';
import { aService } from '../testing/builders.ts';

const secret = (target, mode) => ({ source: target, name: target, target, uid: 0, gid: 0, ...(mode && { mode }) });
const port = (targetPort) => ({ name: '', targetPort, publishedPort: 8000 + targetPort, publishMode: 'host' });
const on = (target, ...aliases) => ({ target, aliases });
const specOf = (container, networks, ports = [], labels = { [STACK_LABEL]: 'shop' }) =>
  aService({ spec: { annotations: { name: 'shop_web', labels }, task: { container, networks }, endpoint: { ports } } })
    .spec;

it("keeps the stored spec, whichever of the two tools wrote a file's service first", () => {
  const byCli = specOf(
    { env: ['A=1', 'Z=1'], files: { secrets: [secret('a', 0o444), secret('z', 0o444)], configs: [] } },
    [on('back', 'web'), on('front', 'www', 'web')],
    [port(1), port(2)],
  );
  const bySwarmctl = specOf(
    { env: ['Z=1', 'A=1'], files: { secrets: [secret('z'), secret('a')], configs: [] } },
    [on('front', 'www'), on('back')],
    [port(2), port(1)],
  );
  expect(withStoredSpelling(byCli, bySwarmctl)).toEqual(bySwarmctl);
  expect(withStoredSpelling(bySwarmctl, byCli)).toEqual(byCli);
});

it.each([
  ['the last value of a variable', specOf({ env: ['A=1', 'A=2'] }, []), specOf({ env: ['A=2', 'A=1'] }, [])],
  ['the order of networks in swarmctl', specOf({}, [on('a'), on('b')]), specOf({}, [on('b'), on('a')])],
  ['an alias', specOf({}, [on('a', 'web', 'www')]), specOf({}, [on('a')])],
  ['an alias outside a stack', specOf({}, [on('a', 'web')], [], {}), specOf({}, [on('a')], [], {})],
  [
    "a file's mode",
    specOf({ files: { secrets: [secret('a', 0o400)], configs: [] } }, []),
    specOf({ files: { secrets: [secret('a')], configs: [] } }, []),
  ],
])('takes a change of %s', (_what, spec, stored) => {
  expect(withStoredSpelling(spec, stored)).toEqual(spec);
});
