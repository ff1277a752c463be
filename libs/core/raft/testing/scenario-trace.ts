import { assertNever } from '@skep/base';
import { decodeConfChange } from '../src/conf-change.ts';
import type { ConfState, Entry, Message, Ready } from '../src/types.ts';

/** Words for the recorded traces. An entry is written index@term. */

export function describeReady(id: string, ready: Ready): string[] {
  const lines: string[] = [];
  const { softState, hardState, snapshot } = ready;
  if (softState !== undefined) {
    lines.push(`${id} is ${softState.role}${softState.leader === '' ? '' : `, leader ${softState.leader}`}`);
  }
  if (snapshot !== undefined) {
    lines.push(
      `${id} installs snapshot ${snapshot.index}@${snapshot.term} of ${describeConfState(snapshot.confState)}`,
    );
  }
  const saved = [];
  if (ready.entries.length > 0) saved.push(ready.entries.map(describeEntry).join(' '));
  if (hardState !== undefined) {
    saved.push(`term ${hardState.term} vote ${hardState.vote || '-'} commit ${hardState.commit}`);
  }
  if (saved.length > 0) lines.push(`${id} ${ready.mustSync ? 'syncs' : 'writes'} ${saved.join(', ')}`);
  if (ready.committed.length > 0) lines.push(`${id} applies ${ready.committed.map(describeEntry).join(' ')}`);
  for (const read of ready.readStates) lines.push(`${id} may serve read ${read.readContext} at ${read.index}`);
  return lines;
}

function describeEntry(entry: Entry): string {
  const position = `${entry.index}@${entry.term}`;
  switch (entry.kind) {
    case 'empty':
      return `${position}(empty)`;
    case 'normal':
      return `${position}"${String.fromCharCode(...entry.data)}"`;
    case 'conf-change': {
      const { kind, member } = decodeConfChange(entry.data);
      return `${position}(${kind} ${member})`;
    }
    default:
      return assertNever(entry.kind, 'entry kind');
  }
}

export function describeConfState({ voters, learners }: ConfState): string {
  return `[${voters.join(' ')}]${learners.length === 0 ? '' : ` learners [${learners.join(' ')}]`}`;
}

export function describeMessage(message: Message): string {
  const refused = 'rejected' in message && message.rejected ? ' refused' : '';
  return `${message.from} -> ${message.to} ${message.kind}${refused} term ${message.term}${describeBody(message)}`;
}

function describeBody(message: Message): string {
  switch (message.kind) {
    case 'append': {
      const entries = message.entries.map(describeEntry).join(' ') || 'nothing';
      return `: ${entries} after ${message.prevIndex}@${message.prevTerm}, commit ${message.commit}`;
    }
    case 'append-response':
      if (!message.rejected) return `: has ${message.index}`;
      return `: not after ${message.index}, try ${message.hintIndex}@${message.hintTerm}`;
    case 'heartbeat':
      return `: commit ${message.commit}${message.readContext === '' ? '' : `, round ${message.readContext}`}`;
    case 'heartbeat-response':
      return message.readContext === '' ? '' : `: round ${message.readContext}`;
    case 'vote':
    case 'pre-vote':
      return `: log ends ${message.lastIndex}@${message.lastTerm}${message.transfer ? ', transfer' : ''}`;
    case 'install-snapshot':
      return `: ${message.snapshot.index}@${message.snapshot.term}`;
    case 'read-index':
      return `: ${message.readContext}`;
    case 'read-index-response':
      return `: ${message.readContext} at ${message.index}`;
    case 'vote-response':
    case 'pre-vote-response':
    case 'timeout-now':
      return '';
    default:
      return assertNever(message, 'message');
  }
}
