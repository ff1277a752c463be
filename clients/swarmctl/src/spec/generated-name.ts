import { randomInt } from 'node:crypto';

const QUALITIES =
  'amber brave bright calm clever eager early fair fine fresh gentle glad golden happy keen kind light lively lucky ' +
  'merry mild neat noble patient proud quick quiet ready sharp silent steady sunny swift tidy warm wise';
const BEINGS =
  'acacia alder aster badger beech birch borage clover cedar comfrey dahlia drone elder fennel finch forager hazel ' +
  'heather honeybee hornet hyssop ivy keeper lavender linden lupin mallow maple mason ' +
  'melissa nectar oak pollen queen ' +
  'rosemary sage scout sorrel sparrow swallow thistle thyme willow wren';

/** A name for a service that was given none, such as quiet_linden. Two of them may be the same. */
export function generateServiceName(): string {
  return `${pick(QUALITIES)}_${pick(BEINGS)}`;
}

function pick(words: string): string {
  const all = words.split(' ');
  return all[randomInt(all.length)] ?? 'service';
}
