export { type BootMoment, partitionedForMs, mustStopItself } from './partition.ts';
export type { ContainerFacts } from './container-facts.ts';
export { phaseOf } from './container-facts.ts';
export { judgeWithoutEngine } from './engine-unavailable.ts';
export {
  computeRemovableImages,
  mustCollect,
  type PulledImage,
} from './image-collection.ts';
export { retryDelayMs } from './retry-delay.ts';
export type { StepOutcome, TaskInProgress } from './task-progress.ts';
export { acceptTask, advance, beginStep, noteProgress, notePull, noteTransfer } from './task-progress.ts';
export type { TaskStep } from './task-step.ts';
export { mustStop, nextStep } from './task-step.ts';
export { shouldGiveUp } from './give-up.ts';
