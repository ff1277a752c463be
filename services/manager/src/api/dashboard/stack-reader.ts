// The entry point of the worker thread that reads one stack file. See stack-readers.ts.
import { parentPort, workerData } from 'node:worker_threads';
import type { StackFileRequest } from '@skep/dashboard-model';
import { readPastedStack } from './read-stack.ts';

parentPort?.postMessage(JSON.stringify(readPastedStack(workerData as StackFileRequest)));
