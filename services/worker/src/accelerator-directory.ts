import { fileURLToPath } from 'node:url';

/**
 * The directory of the accelerator's BPF program. A release has it one level above the bundled code, so this file must
 * stay directly in `src` for the same relative path to work in a checkout.
 */
export const ACCELERATOR_DIRECTORY = fileURLToPath(new URL('../bpf', import.meta.url));
