import { emptyServiceSpec, validateServiceSpec } from '@skep/objects';
import { describe, expect, it } from 'vitest';
import { readStackFile } from '../stack/stack-file.ts';
import { formatRoute, parseRoute, parseRouteList } from './route.ts';

const PLAIN = { host: 'app.example.com', path: '', stripPrefix: false, allowedAddresses: [] };
const ALL =
  'app.example.com/api:8080,exact=true,tls=secret,cert=c,key=k,protocol=https,hsts=true,strip-prefix=true,' +
  'redirect=b.example.com,allow=10.0.0.0/8,allow=::1,basic-auth=users,sticky-cookie=SID,timeout=5s,idle-timeout=2h,' +
  'compress=true,set-header=X-A:b=c:d,"set-header=ETag:""a, b""",remove-header=Server';

function problemsOf(...texts) {
  const routes = { items: texts.map((text) => parseRoute(text).value) };
  return validateServiceSpec({ ...emptyServiceSpec('web', 'web:1'), routes }).map(({ path }) => path);
}

describe('a route', () => {
  it.each([
    ['App.Example.com.', {}],
    ['app.example.com/:80', { port: 80 }],
    ['app.example.com/api/', { path: '/api' }],
    ['app.example.com/api,strip-prefix', { path: '/api', stripPrefix: true }],
    ['app.example.com/api$:81,hsts', { path: '/api', port: 81, exact: true, hsts: true }],
    ['app.example.com/,exact,hsts=false', { exact: true }],
    ['port=81,host=app.example.com,tls=off', { port: 81, tls: 'off' }],
  ])('is read from %s', (text, fields) => {
    expect(parseRoute(text)).toEqual({ kind: 'value', value: { ...PLAIN, ...fields } });
  });

  it('is written as it is read', () => {
    expect(problemsOf(ALL)).toEqual([]);
    expect(formatRoute(parseRoute(ALL).value)).toBe(ALL);
  });

  it('keeps the spaces of a quoted option in a list', () => {
    const texts = ['a.test,set-header=A:"', ALL, 'b.test,set-header=B:"'];
    expect(parseRouteList(texts.join('\n ')).value).toEqual(texts.map((text) => parseRoute(text).value));
    expect(parseRoute(ALL).value.responses.headers[1]).toEqual({ name: 'ETag', value: '"a, b"' });
  });

  it.each([
    ['a.test,set-header=X-A', 'NAME:VALUE for set-header'],
    ['a.test,set-header=Vary: A, B', 'not "b". Quote a header with commas'],
    ['', 'HOST[/PATH][:PORT]'],
    ['https://app.example.com', 'HOST[/PATH][:PORT]'],
    ['app.example.com:80/api', 'HOST[/PATH][:PORT]'],
    ['port=80', 'HOST[/PATH][:PORT]'],
    ['a.test:80,port=81', 'port only once'],
    ['a.test,tls=on', 'one of acme, internal, secret, off for tls'],
    ['a.test/docs/,exact', 'without a final slash'],
    ['a.test,hsts=1y', 'true or false for hsts'],
    ['a.test,allow=', 'a value for allow'],
    ['a.test,constructor=1', 'not "constructor"'],
  ])('is not read from "%s"', (text, expected) => {
    expect(parseRoute(text).expected).toContain(expected);
  });

  it.each([
    ['host=a.test\nbackend x', 'host'],
    ['10.0.0.1', 'host'],
    ['bücher.test', 'host'],
    ['intranet', 'host'],
    ['a.test/a b', 'path'],
    ['a.test/a/../b', 'path'],
    ['a.test/%2e', 'path'],
    ['a.test:0', 'port'],
    ['a.test,strip-prefix', 'stripPrefix'],
    ['a.test,redirect=a.test', 'redirectTo'],
    ['a.test,allow=10.0.0.0/33', 'allowedAddresses[0]'],
    ['a.test,sticky-cookie=a;b', 'stickyCookie'],
    ['a.test,timeout=10ms', 'responseTimeoutMs'],
    ['a.test,check=health', 'checkPath'],
    ['a.test,check=/a b', 'checkPath'],
    ['a.test/api,strip-prefix,check=/apiary', 'checkPath'],
    ['a.test,redirect=b.test,check=/up', 'checkPath'],
    ['a.test,set-header=Content-Length:1', 'responses.headers[0]'],
    ['a.test,remove-header=transfer-encoding', 'responses.headers[0]'],
    ['a.test,remove-header=X-*', 'responses.headers[0]'],
    ['a.test,set-header=:status:200', 'responses.headers[0]'],
    ['a.test,set-header=A:', 'responses.headers[0]'],
    ['a.test,set-header=A:b\r\nC:d', 'responses.headers[0]'],
    ['a.test,set-header=A:é', 'responses.headers[0]'],
    ['a.test,set-header=A:b,remove-header=a', 'responses.headers[1]'],
    ['a.test,set-header=Set-Cookie:a=b', 'responses.headers[0]'],
    ['a.test,sticky-cookie=a,remove-header=Set-Cookie', 'responses.headers[0]'],
    [`a.test,set-header=A:${'b'.repeat(3_072)}`, 'responses.headers'],
    [`a.test${Array.from({ length: 21 }, (_, at) => `,remove-header=h${at}`).join('')}`, 'responses.headers'],
    ['a.test,tls=secret', 'certificate'],
    ['a.test,tls=off,cert=c', 'tls'],
    ['a.test,key=k', 'tls'],
  ])('is invalid as %j', (text, field) => {
    expect(problemsOf(text)).toEqual([`routes.items[0].${field}`]);
  });

  it.each([
    ['bridge', 'a.test:81', ['routes']],
    ['host', 'a.test', ['routes.items[0].port']],
    ['host', 'a.test:81', []],
  ])('on the network %s as %s has the problems %j', (target, text, paths) => {
    const spec = emptyServiceSpec('web', 'web:1');
    const task = { ...spec.task, networks: [{ target, aliases: [] }] };
    const problems = validateServiceSpec({ ...spec, task, routes: { items: [parseRoute(text).value] } });
    expect(problems.map(({ path }) => path)).toEqual(paths);
  });

  it('appears once in a service, with one kind of TLS for its host', () => {
    expect(problemsOf('a.test', 'a.test/b', 'a.test/b,exact', '*.a.test,tls=internal')).toEqual([]);
    expect(problemsOf('a.test', 'a.test:81')).toEqual(['routes.items[1]']);
    expect(problemsOf('a.test', 'a.test/b,tls=off')).toEqual(['routes.items[1].tls']);
  });
});

describe('x-routes', () => {
  const read = (routes) => {
    const text = `secrets: { users: { file: u } }\nservices:\n  web:\n    image: web\n    x-routes:\n${routes}`;
    const options = { stack: 'shop', environment: {}, readBytes: () => Buffer.alloc(0) };
    return readStackFile([{ name: '/compose.yml', bytes: Buffer.from(text) }], options);
  };

  it("has both forms, and names the stack's secrets", () => {
    const { services } = read(`
      - app.example.com,basic-auth=users
      - { host: app.example.com, path: /api, check: "/api?up=1", port: 81, strip_prefix: true,
          allow: [10.0.0.0/8], timeout: 2m }
      - { host: app.example.com, exact: true, hsts: true, protocol: https }
      - host: b.example.com
        compress: true
        set_header: { X-Version: 1.10, Link: "<$$a>; rel=b, <c>" }
        remove_header: [Set-Cookie]`);
    expect(services[0].spec.routes.items.map(formatRoute)).toEqual([
      'app.example.com,basic-auth=shop_users',
      'app.example.com/api:81,strip-prefix=true,allow=10.0.0.0/8,timeout=2m,check=/api?up=1',
      'app.example.com,exact=true,protocol=https,hsts=true',
      'b.example.com,compress=true,set-header=X-Version:1.10,"set-header=Link:<$a>; rel=b, <c>",' +
        'remove-header=Set-Cookie',
    ]);
  });

  it.each([
    ['- { host: a.test, path: api }', /compose\.yml:6:\d+.*x-routes\[0\]\.path: invalid value "api"/],
    ['- { host: a.test, allow: [] }', /a value for allow/],
    ['- { host: a.test, set_header: { Upgrade: a } }', /x-routes\[0\]\.set_header\.Upgrade: .*frames the response/],
    ['- { host: a.test, set_header: { "A:": b } }', /NAME:VALUE for set-header/],
    ['- { host: a.test, alow: [10.0.0.1] }', /alow/],
    ['- a.test,cert=tls', /secrets.*tls|tls.*secrets/],
  ])('refuses %s', (route, message) => {
    expect(read(`      ${route}`).lines.join('\n')).toMatch(message);
  });
});
