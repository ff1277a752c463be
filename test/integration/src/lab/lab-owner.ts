/**
 * A process that makes a lab and then waits to be killed; `lab.spec.ts` starts it.
 * Arguments: the lab's name, and "guarded", "unguarded" or "hooked" (destroys the lab when it is told to end).
 */
import { Lab } from '@skep/testing';

const [, , name = '', manner = ''] = process.argv;
const lab = await Lab.create({ name, hosts: [{ name: 'w1', engine: true }], guard: manner === 'guarded' });
if (manner === 'hooked') lab.destroyOnExit();
await lab.host('w1').spawn(['sleep', '1000']);
process.stdout.write('ready\n');
process.stdin.resume();
