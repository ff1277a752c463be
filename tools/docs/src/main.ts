/** `npm run docs`: writes the generated reference pages. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { generateReference, ROOT } from './reference.ts';

for (const [file, text] of await generateReference()) {
  writeFileSync(path.join(ROOT, file), text);
  process.stdout.write(`Wrote ${file}\n`);
}
