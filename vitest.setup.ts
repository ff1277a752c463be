import fc from 'fast-check';

// Every run checks the same cases. SKEP_SEED=<integer> chooses others, or replays the seed that a failure names.
const given = process.env['SKEP_SEED'] ?? '1';
if (!/^-?\d+$/.test(given)) throw new Error(`SKEP_SEED is "${given}". Set it to an integer.`);
fc.configureGlobal({ seed: Number(given) });
