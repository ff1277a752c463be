#!/usr/bin/env node
import { exitWhenWritten } from './cli/exit.ts';
import { processTerminal } from './cli/process-terminal.ts';
import { run } from './program.ts';

exitWhenWritten(await run(process.argv.slice(2), processTerminal()));
