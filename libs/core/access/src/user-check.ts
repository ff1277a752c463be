import type { UserSpec } from '@skep/contracts';
import { isStackName } from '@skep/objects';

/** Names that the audit log uses for callers that are not users. */
const RESERVED_NAMES = ['local', 'anonymous', 'internal'];
const USER_STACKS_MAX = 100;

/** What is wrong with a user's spec, one sentence each. */
export function validateUserSpec({ annotations: { name, labels }, role, stacks }: UserSpec): readonly string[] {
  const problems: string[] = [];
  if (!/^[a-z0-9][\w.@+-]{0,63}$/i.test(name)) {
    problems.push(
      `Invalid user name "${name}". Use 1 to 64 letters, digits and ".@+_-", starting with a letter or digit.`,
    );
  } else if (RESERVED_NAMES.includes(name.toLowerCase())) {
    problems.push(`The user name "${name}" is reserved. Choose another name.`);
  }
  if (Object.keys(labels).length > 0) problems.push('Users cannot have labels. Remove them.');
  if (role === 'admin' && stacks.length > 0) {
    problems.push('An admin cannot be limited to stacks. Remove the stacks, or use the operator role.');
  }
  if (stacks.length > USER_STACKS_MAX) problems.push(`A user can have at most ${USER_STACKS_MAX} stacks.`);
  const invalid = stacks.find((stack) => !isStackName(stack));
  if (invalid !== undefined) problems.push(`Invalid stack name "${invalid}". Use only letters, digits, "-" and "_".`);
  return problems;
}
