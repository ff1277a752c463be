import { describe, expect, it } from 'vitest';
import { checkPlan, passwordListsOf } from '../checked-plan.ts';
import { layOutPools, refillPools } from '../pools.ts';
import { renderFiles, renderLoginConfig, renderSetup } from './render-files.ts';
import { computeCommands } from '../haproxy/runtime-commands.ts';
import { computeTurns, TURN_SHARES } from './turns.ts';

const MACHINE = { hasIpv6: false, uid: 7, gid: 7, fallbackPem: '' };
const HASH = `$2y$05$${'a'.repeat(53)}`;
const pem = (label, body = 'AAAA') => `-----BEGIN ${label}-----\n${body}\n-----END ${label}-----\n`;
const pair = (body) => ({ chainPem: pem('CERTIFICATE', body), keyPem: pem('PRIVATE KEY') });

const task = (number, weight = 1) => ({ id: `t${number}`, address: `10.0.0.${number}`, port: 80, weight });
const tasks = (count) => Array.from({ length: count }, (_, index) => task(index));

function route(host, options = {}, backends = [task(1)]) {
  return {
    route: { host, path: '', stripPrefix: false, allowedAddresses: [], ...options },
    serviceName: 'web',
    backends,
  };
}

function check(routes, { certificates = {}, passwords = {}, ...rest } = {}) {
  return checkPlan(
    { routes, trustedProxies: [], hasAccessLog: false, ...rest },
    { certificates: new Map(Object.entries(certificates)), passwordFiles: new Map(Object.entries(passwords)) },
  );
}

const setupOf = (plan) => renderSetup(plan, layOutPools(plan.routes), MACHINE);

/** The first words of the commands from one plan to the next, or "reload". */
function changes(before, after) {
  const running = setupOf(before);
  const pools = refillPools(running.pools, after.routes);
  const next = pools && renderSetup(after, pools, MACHINE);
  if (next?.fixed !== running.fixed) return 'reload';
  return computeCommands(running, next).map(({ line }) => line.replace(/host-\w+/, 'HOST').replace(/,.*/, ''));
}

it("keeps a route's compression and headers in its own pool, but for two rules of hops", () => {
  const sectionsWith = (options) =>
    renderFiles(setupOf(check([route('a.test'), route('b.test', options)])))
      .values()
      .flatMap((file) => file.split('\n\n'))
      .toArray();
  const plain = sectionsWith({});
  const changedBy = (responses) =>
    sectionsWith({ responses }).flatMap((text) => (plain.includes(text) ? [] : text.split('\n')[0]));
  const own = ['backend p1', 'backend p1_reuse'];
  expect(changedBy({ compress: false, headers: [{ name: 'a', value: 'b' }] })).toEqual(own);
  expect(changedBy({ compress: true, headers: [] })).toEqual(['frontend local', 'backend hop', ...own]);
  expect(plain.join()).not.toMatch(/compression|txn\.http2/);
});

describe('checking a plan', () => {
  const texts = ['\nMARK', ' MARK', ';MARK', ',MARK', "'MARK", '"MARK', '%[MARK]', '$MARK', '#MARK', '\\MARK', ')MARK'];

  it.each(texts)('keeps %j out of every file, wherever it is', (text) => {
    const routes = [
      route(`a.test${text}`),
      route('b.test', { path: `/p${text}` }),
      route('c.test', { redirectTo: `to.test${text}` }),
      route('d.test', { stickyCookie: `name${text}` }),
      route('e.test', { allowedAddresses: [`10.0.0.1${text}`] }),
      route('f.test', { basicAuth: { source: 'user' } }),
      route('g.test', { basicAuth: { source: 'hash' } }),
      route('h.test', {}, [{ ...task(1), address: `10.0.0.1${text}` }]),
      route('i.test', { responses: { headers: [{ name: `name${text}` }] } }),
      route('j.test', { responses: { headers: [{ name: 'name', value: `\r${text}` }] } }),
      { ...route('good.test', { stickyCookie: 'name' }, [{ ...task(1), id: text }]), serviceName: text },
    ];
    const plan = check(routes, {
      trustedProxies: [`10.0.0.1${text}`],
      acmeThumbprint: `print${text}`,
      passwords: { user: `ann${text}:${HASH}`, hash: `ann:${HASH}${text}` },
      certificates: { 'good.test': { chainPem: pem('CERTIFICATE') + text, keyPem: text + pem('PRIVATE KEY') } },
    });
    const logins = passwordListsOf(plan).map((list) => renderLoginConfig(list, MACHINE));
    expect([...renderFiles(setupOf(plan)), ...logins].join()).not.toContain('MARK');
    expect(plan.problems).toHaveLength(11);
    expect(plan.routes.filter(({ backends }) => backends.length > 0).map(({ name }) => name)).toEqual(['good.test']);
    expect([...plan.certificates.keys()]).toEqual(['good.test']);
  });

  it.each([
    [{}, 'has not received its password file'],
    [{ users: `ann:${HASH.replace('05', '13')}` }, 'line 1 has a bcrypt cost above 12'],
    [{ users: `ann:$6$rounds=500001$salt$${'a'.repeat(86)}` }, 'line 1 has more than 500000 rounds'],
  ])('closes a route without usable passwords, instead of leaving its path to another', (passwords, reason) => {
    const plan = check([route('a.test'), route('a.test', { path: '/in', basicAuth: { source: 'users' } })], {
      passwords,
    });
    expect(plan.problems).toEqual([expect.stringContaining(reason)]);
    expect(plan.routes[1]).toMatchObject({ name: 'a.test/in', backends: [] });
    expect([...setupOf(plan).maps.guards.keys()]).toEqual(['a.test/', 'a.test/in/']);
  });

  it('skips an encrypted key, and removes the empty lines that would end a command', () => {
    const certificates = {
      'a.test': { ...pair(), keyPem: pem('ENCRYPTED PRIVATE KEY') },
      'b.test': pair('AAAA\r\n\r\n  BBBB'),
    };
    const plan = check([route('a.test'), route('b.test')], { certificates });
    expect([...plan.certificates]).toEqual([['b.test', pem('CERTIFICATE', 'AAAA\nBBBB') + pem('PRIVATE KEY')]]);
    expect(plan.problems).toEqual([expect.stringContaining('certificate of a.test')]);
  });

  it('scales weights, and rounds none down to zero', () => {
    const backends = [10_000, 2_500, 1, 0].map((weight, index) => task(index, weight));
    expect(check([route('a.test', {}, backends)]).routes[0].backends.map(({ weight }) => weight)).toEqual([
      256, 64, 1, 0,
    ]);
  });
});

it.each([
  ['10.1.2.3', ['8:0A010203']],
  ['10.1.2.3/16', ['8:0A01']],
  ['192.0.2.70/27', ['8:C000024', '8:C000025']],
  ['0.0.0.0/0', ['8:']],
  ['fd00::/7', ['32:FC', '32:FD']],
  ['::/8', ['32:00']],
])('renders the range %s as prefixes', (range, prefixes) => {
  const { ranges } = setupOf(check([], { trustedProxies: [range] })).maps;
  expect([...ranges.keys()]).toEqual(prefixes.map((prefix) => `trusted:${prefix}`));
});

it.each([[[256, 256, 256]], [[256, 0, 1]], [[256, 3, 3, 3]], [[23, 256, 256, 256, 256]], [[1, 2, 3, 200, 256, 90]]])(
  'shares turns by the weights %j',
  (weights) => {
    const slots = weights.map((weight, index) => ({ backend: task(index, weight), isRetired: false }));
    const turns = computeTurns([...slots, undefined, { backend: task(9), isRetired: true }]);
    const parts = weights.map(() => 0);
    for (const [slot, other = slot, shares = TURN_SHARES] of turns.map((turn) => turn.split(','))) {
      parts[slot.slice(1)] += shares / TURN_SHARES / turns.length;
      parts[other.slice(1)] += (1 - shares / TURN_SHARES) / turns.length;
    }
    const total = weights.reduce((sum, weight) => sum + weight);
    expect(parts).toEqual(weights.map((weight) => expect.closeTo(weight / total, 4)));
  },
);

describe('changing a running process', () => {
  const inBoth = (pool, change) => [`set server ${pool}/${change}`, `set server ${pool}_reuse/${change}`];
  const one = check([route('a.test')]);

  it('does nothing for the same plan', () => expect(changes(one, one)).toEqual([]));

  it("adds a task before it retires another, and does not use that one's slot", () => {
    expect(changes(one, check([route('a.test', {}, [task(2)])]))).toEqual([
      ...inBoth('p0', 's1 addr 10.0.0.2 port 80'),
      ...inBoth('p0', 's1 weight 256'),
      ...inBoth('p0', 's1 state ready'),
      'set map turns.map 0:p0 s1',
      ...inBoth('p0', 's0 state maint'),
    ]);
  });

  it('completes a new route before requests can find it, and removes an old one in reverse', () => {
    const other = check([route('b.test')], { certificates: { 'b.test': pair() } });
    expect(changes(one, other).slice(4)).toEqual([
      ...inBoth('p1', 's0 state ready'),
      'new ssl cert HOST.pem',
      'set ssl cert HOST.pem',
      'commit ssl cert HOST.pem',
      'add ssl crt-list certificates.list',
      'add map turns.map 0:p1 s0',
      'add map turns.map p1 1',
      expect.stringMatching(/^add map ids.map \w+ b.test\/$/),
      'add map routes.map b.test/ p1',
      'add map hosts.map b.test b.test',
      'del map hosts.map a.test',
      'del map routes.map a.test/',
      expect.stringMatching(/^del map ids.map/),
      'del map turns.map 0:p0',
      'del map turns.map p0',
      ...inBoth('p0', 's0 state maint'),
    ]);
  });

  it('moves a route that outgrows its pool to a larger one', () => {
    expect(changes(one, check([route('a.test', {}, tasks(9))])).slice(-5)).toEqual([
      expect.stringMatching(/^set map routes.map a.test\/ p[1-9]/),
      'del map turns.map 0:p0',
      'del map turns.map p0',
      ...inBoth('p0', 's0 state maint'),
    ]);
  });

  it.each([
    [{ allowedAddresses: ['10.0.0.0/8'] }, false],
    [{ redirectTo: 'b.test' }, false],
    [{ protocol: 'h2c', responseTimeoutMs: 5_000, idleTimeoutMs: 5_000 }, false],
    [{ backendTls: true, exact: true, hsts: true }, false],
    [{ path: '/a/b/c/d', stripPrefix: true }, false],
    [{ path: '/a/b/c/d/e', stripPrefix: true }, true],
    [{ idleTimeoutMs: 7_200_000 }, true],
    [{ stickyCookie: 'task' }, true],
    [{ basicAuth: { source: 'users' } }, true],
  ])('%j takes a reload: %s', (options, takesReload) => {
    const after = check([route('a.test', options)], { passwords: { users: `ann:${HASH}` } });
    expect(changes(one, after) === 'reload').toBe(takesReload);
  });

  it('reloads when the spare pools are used up', () => {
    const many = (length) => check(Array.from({ length }, (_, index) => route(`h${index}.test`)));
    expect(changes(many(1), many(30))).not.toBe('reload');
    expect(changes(many(1), many(60))).toBe('reload');
  });
});
