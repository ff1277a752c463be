export { AssertionError, assert, assertNever, mustExist } from './assert.ts';
export { backOffMs } from './back-off.ts';
export { raise } from './counts.ts';
export { messageOf } from './error-message.ts';
export { evictOldest } from './evict-oldest.ts';
export { LineSplitter } from './line-splitter.ts';
export { SeededRandom } from './seeded-random.ts';
export { atOnce, inSteps, mapInSteps, pauseAfter, type Steps } from './steps.ts';
export { compareText } from './text-order.ts';
