export { type AppliedService, applyDesiredState } from './apply.ts';
export type { DesiredService, DesiredState, ImageResolver } from './desired-state.ts';
export { asUpdateOf } from './as-update.ts';
export { stackOf } from './members.ts';
export { DeployError, type Problem } from './problems.ts';
export { type DeployOptions, deployStack, planStack, type StackRequest } from './stack-deploy.ts';
export { removeStack } from './stack-removal.ts';
export type { Step } from './steps.ts';
export type { Stacks } from './deploy-lease.ts';
