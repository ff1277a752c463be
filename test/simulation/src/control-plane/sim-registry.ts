import type { NodeAnswer } from '@skep/contracts';
import { digestOf } from './sim-image.ts';

/** A registry in which all tags get a new build together. */
export class SimRegistry {
  private build = 0;
  private brokenName: string | undefined;

  /** The programs of the repository `brokenName` fail in this build. */
  publish(brokenName: string | undefined): void {
    this.build += 1;
    this.brokenName = brokenName;
  }

  /** What a node answers when the leader asks it about an image. */
  find(image: string): NodeAnswer {
    const [tag = '', digest = digestOf(this.build, tag.startsWith(`${this.brokenName}:`))] = image.split('@');
    return { questionId: '', error: '', foundImage: { digest, platforms: [] } };
  }
}
