import { isFailedCall } from '../../cli/cli-error.ts';
import type { Terminal } from '../../cli/terminal.ts';
import { warn } from '../../cli/warning.ts';
import type { Connection } from '../../client/connection.ts';
import { listNodes, listServices, READ } from '../../client/listing.ts';
import { renderColumns } from '../../output/formatting/table.ts';
import { addressRows, type StackAddresses } from '../../output/services/stack-addresses.ts';
import type { WaitOptions } from '../../wait/wait.ts';

/** Prints the stack's URLs to standard error after a successful release. A failed read is only a warning. */
export async function printUrls(
  connection: Connection,
  stack: string,
  { quiet, detach }: WaitOptions,
  terminal: Terminal,
): Promise<void> {
  if (quiet || detach) return;
  try {
    const rows = addressRows(await readAddresses(connection, stack));
    terminal.err.write(renderColumns(rows.map(([address, ...rest]) => [`  ${address}`, ...rest])));
  } catch (error) {
    if (!isFailedCall(error)) throw error;
    warn(terminal, `Cannot list the URLs of ${stack}: ${error.message}`);
  }
}

async function readAddresses({ control, proxy }: Connection, stack: string): Promise<StackAddresses> {
  const services = (await listServices(control, { stack })).filter(({ service }) => !service.retiring);
  const hasRoutes = services.some(({ service }) => service.spec.routes?.items.length);
  const hasPorts = services.some(({ service }) => service.endpoint?.ports.length);
  const [listed, proxied, nodes] = await Promise.all([
    hasRoutes ? proxy.listRoutes({}, READ) : undefined,
    hasRoutes ? proxy.getProxy({}, READ) : undefined,
    hasPorts ? listNodes(control) : undefined,
  ]);
  return {
    services,
    routes: listed?.routes.filter(({ serviceId }) => services.some(({ service }) => service.id === serviceId)) ?? [],
    proxyEnabled: listed?.proxyEnabled ?? false,
    proxyNodes: proxied?.nodes ?? [],
    nodes: nodes?.nodes ?? [],
  };
}
