import { expect, it } from 'vitest';
import { linkRemedies } from './remedies.ts';

const written = (message) =>
  linkRemedies(message)
    .map((part) => (typeof part === 'string' ? part : `[${part.label}](${part.href})`))
    .join('');

it.each([
  ['Wait, or run "swarmctl volume cancel shop_db".', 'Wait, or choose [Stop](/volumes/shop_db).'],
  ['Run "swarmctl service scale web=1"', 'Choose [Scale](/services/web)'],
  [
    'Move it ("swarmctl volume move db NODE"), or run "swarmctl volume release db".',
    'Move it ([Move](/volumes/db)), or run "swarmctl volume release db".',
  ],
])('links the commands that have a button: %s', (message, expected) => {
  expect(written(message)).toBe(expected);
});

it.each(['volume restore --lost-node w1', 'stack rollback --with-data shop', 'stack history ../users', 'route ls -q'])(
  'leaves "swarmctl %s" as it is',
  (command) => {
    expect(written(`Run "swarmctl ${command}".`)).toBe(`Run "swarmctl ${command}".`);
  },
);
