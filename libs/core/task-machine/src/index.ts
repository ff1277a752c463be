export { type BootMoment, partitionedForMs, mustStopItself } from './partition.ts';
export type { ContainerFacts, ContainerPhase } from './container-facts.ts';
export { phaseOf } from './container-facts.ts';
export { type EngineUnavailableFacts, judgeWithoutEngine } from './engine-unavailable.ts';
export {
  computeRemovableImages,
  type ImageNeeds,
  mustCollect,
  type PulledImage,
} from './image-collection.ts';
export { retryDelayMs } from './retry-delay.ts';
export type { StepOutcome, TaskInProgress } from './task-progress.ts';
export { acceptTask, advance, beginStep, noteProgress, notePull } from './task-progress.ts';
export type { TaskPosition, TaskStep } from './task-step.ts';
export { mustStop, nextStep } from './task-step.ts';
export { shouldGiveUp } from './give-up.ts';
