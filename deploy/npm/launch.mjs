import { createRequire } from 'node:module';
import { suitableNode } from './node-runtime.mjs';

const require = createRequire(import.meta.url);

/**
 * Runs a program of the npm package: in this process if its Node.js and options fit, and otherwise in a child process.
 * @param {string} name
 */
export async function launch(name) {
  let node;
  try {
    node = suitableNode();
  } catch (error) {
    fail(error.message);
  }
  const { file, nodeOptions, environment } = require('../dist/release/package.json').programs[name];
  if (node !== process.execPath || !nodeOptions.every((option) => process.execArgv.includes(option))) {
    relaunch(node, nodeOptions, environment);
    return;
  }
  // A launcher that is killed cannot forward the signal, but its channel to this process closes.
  process.once('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.channel?.unref();
  const program = `../dist/release/programs/${file}`;
  // Importing CommonJS would first scan it for exports.
  if (file.endsWith('.cjs')) require(program);
  else await import(program);
}

/**
 * Runs this script again in a child process, and ends the way the child does.
 * @param {string} node
 * @param {string[]} options
 * @param {Record<string, string> | undefined} environment
 */
function relaunch(node, options, environment) {
  const { spawn } = require('node:child_process');
  const { isatty } = require('node:tty');
  const child = spawn(node, [...options, ...process.argv.slice(1)], {
    stdio: ['inherit', 'inherit', 'inherit', 'ipc'],
    env: { ...process.env, ...environment },
  });
  const signals = ['SIGINT', 'SIGTERM', 'SIGHUP'];
  // A terminal sends Ctrl-C to the child too, and a second SIGINT would cut its shutdown short.
  const hasTerminal = [0, 1, 2].some((descriptor) => isatty(descriptor));
  for (const signal of signals) {
    process.on(signal, () => {
      if (signal !== 'SIGINT' || !hasTerminal) child.kill(signal);
    });
  }
  child.once('error', (error) => fail(`Cannot run ${node}: ${error.message}. Install Node.js 24 or newer.`));
  child.once('exit', (code, signal) => {
    for (const each of signals) process.removeAllListeners(each);
    process.exitCode = code ?? 1;
    if (signal !== null) process.kill(process.pid, signal);
  });
}

/** @param {string} message */
function fail(message) {
  process.stderr.write(`${message}\n`);
  process.exit(1);
}
