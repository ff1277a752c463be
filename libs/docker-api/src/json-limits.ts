import { DockerError } from './docker-error.ts';

/** The deepest request of the Engine API has 8 levels. */
const JSON_DEPTH_MAX = 32;
/** The work on a request grows with its values, and blocks the manager. Their length costs little. */
export const JSON_VALUES_MAX = 10_000;

/** Throws DockerError, without parsing, if JSON is too deep or has too many values. `subject` starts the message. */
export function checkJsonLimits(text: string, subject: string, valuesMax = JSON_VALUES_MAX): void {
  let depth = 0;
  let values = 0;
  let isInString = false;
  for (let at = 0; at < text.length; at += 1) {
    const character = text[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += Number(character === '\\');
    else if (character === ']' || character === '}') depth -= 1;
    else if (character === '[' || character === '{' || character === ',') {
      depth += Number(character !== ',');
      values += 1;
      if (depth > JSON_DEPTH_MAX) {
        throw new DockerError(400, `${subject} is nested more than ${JSON_DEPTH_MAX} levels deep. Flatten it.`);
      }
      if (values > valuesMax) {
        throw new DockerError(400, `${subject} has more than ${valuesMax} values. Use fewer list items and keys.`);
      }
    }
  }
}
