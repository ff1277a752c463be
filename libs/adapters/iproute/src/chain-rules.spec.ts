import { describe, expect, it } from 'vitest';
import { commentsIn, deletionsFor } from './chain-rules.ts';

const LISTING = [
  '-N DOCKER-USER',
  '-A DOCKER-USER -i skep-ing0 -m comment --comment skep-mesh-in -j ACCEPT',
  '-A DOCKER-USER -i eth7 -m comment --comment "somebody elses" -j DROP',
  '-A DOCKER-USER -o skep-gw0 -m comment --comment "skep-published" -m conntrack --ctstate DNAT -j ACCEPT',
  '-A DOCKER-USER -j RETURN',
].join('\n');

describe('rules of a chain', () => {
  it('are identified by their comments', () => {
    expect([...commentsIn(LISTING, 'skep-')]).toEqual(['skep-mesh-in', 'skep-published']);
  });

  it("are deleted by their own arguments, and only if they are Skep's", () => {
    expect(deletionsFor(LISTING, 'skep-').map((words) => words.join(' '))).toEqual([
      '-D DOCKER-USER -i skep-ing0 -m comment --comment skep-mesh-in -j ACCEPT',
      '-D DOCKER-USER -o skep-gw0 -m comment --comment skep-published -m conntrack --ctstate DNAT -j ACCEPT',
    ]);
  });
});
