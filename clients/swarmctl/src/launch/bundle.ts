// The entry point of the released bundle, which launcher.ts compiles and calls.
export { processTerminal } from '../cli/process-terminal.ts';
export { run } from '../program.ts';
