import { run } from '@skep/inspect/program';
import { MANAGER_HELP } from '@skep/manager/settings';
import { WORKER_HELP } from '@skep/worker/settings';
import { block, page } from './markdown.ts';

/** The commands and flags of skep-inspect, from its help. */
export async function inspectPage(): Promise<string> {
  let help = '';
  const collect = (text: string): void => {
    help += text;
  };
  await run(['--help'], { out: collect, err: collect });
  return page('skep-inspect', 'clients/skep-inspect', [
    "See [Inspecting a manager's disk](../guides/operations.md#inspecting-a-managers-disk) for when to use it.",
    block(help),
  ]);
}

/** The settings of both daemons, from their help. */
export function settingsPage(): string {
  return page('Process settings', 'services/*/src/settings.ts', [
    [
      'Each setting is a flag or an environment variable, and the flag takes precedence. The systemd units read',
      'variables from `/etc/skep/manager.env` and `/etc/skep/worker.env`. Restart the process after a change.',
    ].join('\n'),
    'For settings of the whole cluster, see [`swarmctl cluster update`](swarmctl.md#swarmctl-cluster-update).',
    '## skep-manager',
    block(MANAGER_HELP),
    '## skep-worker',
    block(WORKER_HELP),
  ]);
}
