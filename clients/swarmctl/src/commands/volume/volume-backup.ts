import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';

/** The commands for backing up and restoring volumes. */
export function addVolumeBackups(_parent: Command, _terminal: Terminal): void {}
