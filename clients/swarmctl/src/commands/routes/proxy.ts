import { readFile } from 'node:fs/promises';
import { messageOf } from '@skep/base';
import { formatRoute, parseRoute, present } from '@skep/compose/values';
import type { GetProxyResponse, ProxySettings } from '@skep/contracts';
import { READ, withFreshRead } from '@skep/deploy/control';
import { drainTimeoutOf, formatDuration } from '@skep/objects';
import { type Command, Option } from 'commander';
import { CliError } from '../../cli/cli-error.ts';
import { repeat } from '../../cli/repeat.ts';
import { printLine, type Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { type Connection, withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { printJson } from '../../output/formatting/format.ts';
import { renderPairs, renderTable } from '../../output/formatting/table.ts';
import { FlagReader } from '../../spec/flag-reader.ts';
import { repeatable } from '../../spec/service-flags.ts';
import { readDnsFlags } from './dns-flags.ts';

const NEVER_ENABLED: ProxySettings = {
  enabled: false,
  email: '',
  constraints: [],
  trustedProxies: [],
  accessLog: false,
};

/** How long `enable` waits for the nodes to say whether their proxies run. */
const START_WAIT_MS = 15_000;
const POLL_PERIOD_MS = 200;

const ENABLE_HELP = `
Run it again to change a setting. A flag that you leave out keeps its value, and an empty value restores the default.
Ordering a certificate means that you accept the terms of service of the ACME authority, by default Let's Encrypt.

Examples:
  swarmctl proxy enable --email YOUR_ADDRESS
  swarmctl proxy enable --constraint node.labels.edge==true --dashboard skep.example.com
  swarmctl proxy enable --dns-zone example.com --dns-provider cloudflare --dns-secret cloudflare-token
  swarmctl proxy enable --constraint ''`;

/** `swarmctl proxy …` */
export function addProxy(program: Command, terminal: Terminal): void {
  const parent = program.command('proxy').description('Manage the HTTPS proxy that serves routes');
  for (const add of [addEnable, addDisable, addStatus, addCa]) addHostFlag(add(parent, terminal));
}

function addEnable(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('enable')
    .description('Serve routes on ports 80 and 443, or change how')
    .option('--email <address>', 'Contact address for the ACME authority')
    .option('--acme-directory <url>', "Directory of the ACME authority (default: Let's Encrypt)")
    .option('--acme-ca <file>', "Certificates to trust for the directory's HTTPS (default: the system's)")
    .addOption(repeatable('--dns-zone <zone>', "Validate this domain and all below it by DNS-01; '' turns that off"))
    .option('--dns-provider <provider>', '"cloudflare", or the URL of an httpreq server that edits the zones')
    .option('--dns-secret <name>', "Secret with Cloudflare's API token, or with USER:PASSWORD for the URL")
    .addOption(repeatable('--constraint <constraint>', 'Run the proxy only on nodes that meet it (default: all nodes)'))
    .addOption(repeatable('--trusted-proxy <cidr>', 'Believe the X-Forwarded-* headers of a proxy at this address'))
    .addOption(repeatable('--proxy-protocol-from <cidr>', 'Accept the PROXY protocol from a balancer at this address'))
    .option('--access-log', 'Log every request')
    .option('--no-access-log', 'Do not log requests (default)')
    .option('--drain-timeout <duration>', 'Time for a stopping task to finish its requests (default 30s)')
    .option('--dashboard <route>', 'Serve the dashboard at this host, with the options of --route')
    .addHelpText('after', ENABLE_HELP);
  return command.action(async (given: Readonly<Record<string, unknown>>) => {
    const flags = new FlagReader(given, 'create');
    const changes = await readChanges(flags);
    await withConnection(addressFor(command, terminal), async (connection) => {
      const changesOf = ({ dns }: ProxySettings): Changes => ({
        ...changes,
        dns: readDnsFlags(flags, dns),
        enabled: true,
      });
      await update(connection, changesOf, terminal);
      const { nodes } = await waitForNodes(connection);
      const failing = nodes.filter(({ problem }) => problem !== '');
      warn(terminal, ...failing.map(({ hostname, problem }) => `node ${hostname}: ${problem}`));
      printLine(terminal.out, `The proxy runs on ${nodes.length - failing.length} of ${nodes.length} nodes.`);
    });
  });
}

/** A setting that is present but undefined goes back to its default. */
type Changes = { readonly [K in keyof ProxySettings]?: ProxySettings[K] | undefined };

async function readChanges(flags: FlagReader): Promise<Changes> {
  const optional = <K extends keyof Changes>(key: K, flag: string, read: () => Changes[K]): Changes =>
    flags.hasAny([flag]) ? { [key]: flags.text(flag) === '' ? undefined : read() } : {};
  const listed = (flag: string): readonly string[] | undefined =>
    flags.list(flag).length === 0 ? undefined : flags.list(flag).filter(Boolean);
  const balancers = listed('proxy-protocol-from');
  // The managers keep `hsts` unless the route has the field.
  const readDashboard = (): Changes['dashboard'] => {
    const route = flags.parse('dashboard', parseRoute);
    return route && { hsts: false, ...route };
  };
  const caFile = flags.text('acme-ca') ?? '';
  const acmeCa = caFile === '' ? undefined : await readCa(caFile);
  return {
    ...present('email', flags.text('email')),
    ...present('constraints', listed('constraint')),
    ...present('trustedProxies', listed('trusted-proxy')),
    ...present('proxyProtocolFrom', balancers && { items: balancers }),
    ...present('accessLog', flags.switch('access-log')),
    ...optional('acmeDirectory', 'acme-directory', () => flags.text('acme-directory')),
    ...optional('acmeCa', 'acme-ca', () => acmeCa),
    ...optional('drainTimeoutMs', 'drain-timeout', () => flags.durationMs('drain-timeout')),
    ...optional('dashboard', 'dashboard', readDashboard),
  };
}

function readCa(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((error: unknown) => {
    throw new CliError('usage', `Cannot read "${file}" for --acme-ca: ${messageOf(error)}.`);
  });
}

async function update(
  { proxy }: Connection,
  changesOf: (before: ProxySettings) => Changes,
  terminal: Terminal,
): Promise<void> {
  const { warnings } = await withFreshRead(async () => {
    const { settings: before = NEVER_ENABLED, versionIndex } = await proxy.getProxy({}, READ);
    const entries = Object.entries({ ...before, ...changesOf(before) }).filter(([, value]) => value !== undefined);
    return proxy.updateProxy({ settings: Object.fromEntries(entries) as unknown as ProxySettings, versionIndex }, READ);
  });
  warn(terminal, ...warnings);
}

function waitForNodes({ proxy }: Connection): Promise<GetProxyResponse> {
  return repeat({ pauseMs: POLL_PERIOD_MS, timeoutMs: START_WAIT_MS }, async (isLate) => {
    const answer = await proxy.getProxy({}, READ);
    return isLate() || !answer.nodes.some(({ starting }) => starting) ? answer : undefined;
  });
}

function addDisable(parent: Command, terminal: Terminal): Command {
  const command = parent.command('disable').description('Stop serving routes; settings and certificates are kept');
  return command.action(async () => {
    await withConnection(addressFor(command, terminal), (connection) =>
      update(connection, () => ({ enabled: false }), terminal),
    );
    printLine(terminal.out, 'The proxy is disabled.');
  });
}

function addStatus(parent: Command, terminal: Terminal): Command {
  const command = parent
    .command('status')
    .description("Show the proxy's settings and nodes")
    .addOption(new Option('--format <format>', 'Output format').choices(['json']));
  return command.action(async (flags: { readonly format?: 'json' }) => {
    const answer = await withConnection(addressFor(command, terminal), ({ proxy }) => proxy.getProxy({}, READ));
    const { settings = NEVER_ENABLED, nodes } = answer;
    if (flags.format === 'json') return printJson(terminal.out, { settings, nodes });
    terminal.out.write(
      renderPairs([
        ['Proxy', settings.enabled ? 'enabled' : 'disabled'],
        ['Email', settings.email],
        ['ACME directory', settings.acmeDirectory ?? "Let's Encrypt"],
        ['DNS zones', settings.dns?.zones.join(', ')],
        ['DNS provider', settings.dns?.provider],
        ['DNS secret', settings.dns?.secret?.name],
        ['Constraints', settings.constraints.join(', ')],
        ['Trusted proxies', settings.trustedProxies.join(', ')],
        ['PROXY protocol from', settings.proxyProtocolFrom?.items.join(', ')],
        ['Access log', settings.accessLog ? 'on' : 'off'],
        ['Drain timeout', formatDuration(drainTimeoutOf(settings))],
        ['Dashboard', settings.dashboard && formatRoute(settings.dashboard)],
      ]),
    );
    if (nodes.length === 0) return;
    const rows = nodes.map(({ hostname, address, problem }) => [hostname, address, problem || 'Serving']);
    terminal.out.write(`\n${renderTable(['NODE', 'ADDRESS', 'STATUS'], rows)}`);
  });
}

function addCa(parent: Command, terminal: Terminal): Command {
  const command = parent.command('ca').description('Print the root certificate of routes with tls=internal');
  return command.action(async () => {
    const { internalCa } = await withConnection(addressFor(command, terminal), ({ proxy }) => proxy.getProxy({}, READ));
    if (internalCa === '') throw new CliError('failed', 'There is no authority yet. Run "swarmctl proxy enable".');
    terminal.out.write(internalCa);
  });
}
