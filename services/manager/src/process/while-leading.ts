import type { Runnable } from '@skep/ports';

/** Gives the API access to a component that exists only while this manager leads. */
export class WhileLeading<T extends Runnable> {
  private running: T | undefined;

  /** Undefined unless the component is running. */
  readonly current = (): T | undefined => this.running;

  /** Wraps the component of one term, so that it is the current one while it runs. */
  hold(component: T): Runnable {
    return {
      name: component.name,
      run: async (signal) => {
        this.running = component;
        try {
          await component.run(signal);
        } finally {
          this.running = undefined;
        }
      },
    };
  }
}
