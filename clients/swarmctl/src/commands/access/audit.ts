import type { AuditRecord } from '@skep/contracts';
import { READ, readPages } from '@skep/deploy/control';
import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import { withConnection } from '../../client/connection.ts';
import { addHostFlag, addressFor } from '../../client/host-flag.ts';
import { checkFormat, printJson } from '../../output/formatting/format.ts';
import { renderTable } from '../../output/formatting/table.ts';
import { accept } from '../../spec/flag-reader.ts';
import { parseSince } from '../../spec/since.ts';

interface AuditFlags {
  readonly user?: string;
  readonly since?: string;
  readonly format?: string;
}

const HELP = `
Shows every write, exec and denial, oldest first. The user "local" is root on a manager's socket.

Examples:
  swarmctl audit --since 24h
  swarmctl audit --user ci --format json`;

/** `swarmctl audit` */
export function addAudit(program: Command, terminal: Terminal): void {
  const command = program
    .command('audit')
    .description('Show who changed what, and what was denied')
    .option('--user <name>', 'Only show the records of this user')
    .option('--since <when>', 'Show records since a duration (24h, 7d) or a timestamp, including archived ones')
    .option('--format <format>', 'Output format: table or json')
    .addHelpText('after', HELP);
  addHostFlag(command);
  command.action(async ({ user, since, ...flags }: AuditFlags) => {
    checkFormat(flags);
    const endpoint = addressFor(command, terminal);
    const selection = {
      ...(user === undefined ? {} : { user }),
      ...(since === undefined ? {} : { sinceAtMs: accept('since', since, parseSince(since, terminal.now())) }),
      stale: endpoint.onStaleRead !== undefined,
    };
    const pages = await withConnection(endpoint, ({ audit }) =>
      readPages((pageToken) => audit.listAuditRecords({ ...selection, pageToken }, READ)),
    );
    for (const { staleRead } of pages) if (staleRead !== undefined) endpoint.onStaleRead?.(staleRead);
    for (const warning of new Set(pages.flatMap((page) => page.warning ?? []))) warn(terminal, `${warning}.`);
    const records = pages.flatMap((page) => page.records);
    if (flags.format === 'json') printJson(terminal.out, records.map(toJson));
    else terminal.out.write(renderTable(['TIME', 'USER', 'FROM', 'ACTION', 'OBJECT', 'OUTCOME'], records.map(toRow)));
  });
}

function toJson({
  id,
  atMs,
  user,
  source,
  nodeId,
  action,
  objectKind,
  objectName,
  outcome,
  reason,
}: AuditRecord): object {
  const time = new Date(atMs).toISOString();
  return { id, time, atMs, user, source, nodeId, action, objectKind, objectName, outcome, reason };
}

function toRow({
  atMs,
  user,
  source,
  action,
  objectKind,
  objectName,
  outcome,
  reason,
}: AuditRecord): readonly string[] {
  const time = new Date(atMs).toISOString().replace(/\.\d+/, '');
  return [time, user, source, action, `${objectKind} ${objectName}`.trim(), reason ? `${outcome}: ${reason}` : outcome];
}
