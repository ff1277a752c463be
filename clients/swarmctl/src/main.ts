#!/usr/bin/env node
import { processTerminal } from './cli/process-terminal.ts';
import { run } from './program.ts';

process.exitCode = await run(process.argv.slice(2), processTerminal());
