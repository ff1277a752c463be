import { expect, it } from 'vitest';
import { computeReport, computeSightings, NO_SIGHTINGS } from './compute-report.ts';

const NODE = { id: 'node/w1/node-down', title: 'down', causeId: '' };
const services = (count, causeId = '') =>
  Array.from({ length: count }, (_, index) => ({ id: `service/s${index}/tasks`, title: `s${index}`, causeId }));

/** Messages are recorded as [second, how many began, how many ended]. */
function receiver() {
  let history = { periodMs: 30_000, reported: [], ended: [] };
  let sightings = NO_SIGHTINGS;
  let second = 0;
  const messages = [];
  return {
    messages,
    history: () => history,
    changeLeader: () => (sightings = NO_SIGHTINGS),
    during: (seconds, problems, unknown = []) => {
      for (const end = second + seconds; second < end; second += 1) {
        const facts = { problems, unknownNodeIds: new Set(unknown), nowMs: second * 1_000 };
        sightings = computeSightings(sightings, history, facts);
        const { began, resolved, ...next } = computeReport(history, sightings, facts);
        history = { ...history, ...next };
        if (began.length + resolved.length > 0) messages.push(`${second}s +${began.length} -${resolved.length}`);
      }
    },
  };
}

it('reports only a problem that lasts, and its end only once that lasts', () => {
  const { during, messages } = receiver();
  during(29, [NODE]);
  during(71, []);
  during(100, [NODE]);
  during(29, []);
  during(71, [NODE]);
  during(100, []);
  expect(messages).toEqual(['130s +1 -0', '330s +0 -1']);
});

it('covers effects that begin and end later than their cause', () => {
  const { during, messages, history } = receiver();
  during(20, [NODE]);
  during(40, [NODE, ...services(25, NODE.id)]);
  during(140, [NODE, ...services(50, NODE.id)]);
  during(60, services(50));
  during(300, []);
  expect(messages).toEqual(['30s +26 -0', '290s +0 -1']);
  expect(history().reported).toEqual([]);
});

it('reports an effect that outlasts its cause, together with the end of the cause', () => {
  const { during, messages } = receiver();
  during(100, [NODE, ...services(3, NODE.id)]);
  during(300, services(1));
  during(100, []);
  expect(messages).toEqual(['30s +4 -0', '250s +1 -1', '430s +0 -1']);
});

it('does not let a node that stays down hide later problems', () => {
  const { during, messages } = receiver();
  const [first, second] = services(2, NODE.id);
  during(100, [NODE, first]);
  during(900, [NODE, { ...first, causeId: '' }]);
  during(100, [NODE, { ...first, causeId: '' }, second]);
  expect(messages).toEqual(['30s +2 -0', '220s +1 -0', '1030s +1 -0']);
});

it('gathers unrelated problems that begin and end within seconds', () => {
  const { during, messages } = receiver();
  for (let count = 5; count <= 50; count += 5) during(1, services(count));
  during(90, services(50));
  for (let count = 45; count >= 0; count -= 5) during(1, services(count));
  during(100, []);
  expect(messages).toEqual(['39s +50 -0', '139s +0 -50']);
});

it('keeps a flapping problem open until it has been gone for 15 minutes', () => {
  const { during, messages } = receiver();
  for (let round = 0; round < 50; round += 1) {
    during(50, [NODE]);
    during(50, []);
  }
  during(1_000, []);
  expect(messages).toEqual(['30s +1 -0', '80s +0 -1', '130s +1 -0', '5850s +0 -1']);
});

it('neither repeats nor ends the problem of a node that is unknown to a new leader', () => {
  const { during, messages, changeLeader } = receiver();
  during(100, [NODE]);
  changeLeader();
  during(200, [], ['w1']);
  during(100, [NODE]);
  changeLeader();
  during(100, []);
  expect(messages).toEqual(['30s +1 -0', '430s +0 -1']);
});

it("sends one message for the leader's machine, which is unreachable long before it is down", () => {
  const { during, messages } = receiver();
  const quorum = { id: 'node/w1/quorum', title: 'unreachable', causeId: '' };
  during(60, [quorum], ['w1']);
  during(100, [NODE, { ...quorum, causeId: NODE.id }]);
  expect(messages).toEqual(['60s +2 -0']);
});

it('bounds what it stores, without repeating what does not fit', () => {
  const { during, messages, history } = receiver();
  during(70, [NODE, ...services(1_200, NODE.id)]);
  expect(messages).toEqual(['30s +1201 -0']);
  expect(history().reported).toHaveLength(1_001);
});
