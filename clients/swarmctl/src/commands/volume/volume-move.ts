import type { Command } from 'commander';
import type { Terminal } from '../../cli/terminal.ts';

/** The commands for moving volumes. */
export function addVolumeMove(_parent: Command, _terminal: Terminal): void {}
