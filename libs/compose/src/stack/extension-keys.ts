// Docker Compose refuses keys that it does not know, unless they start with "x-". So each of Skep's own keys has such a
// form too: `x-on-node-down` for `on_node_down`.
import { extend, propertiesOf, type Schema } from '../schema.ts';

/** The keys of a service that the Compose specification lacks, by the path of their mapping as `extend` takes it. */
const OWN_KEYS: Readonly<Record<string, readonly string[]>> = {
  '': ['schedule', 'api_socket'],
  deploy: [
    ...['autoscale', 'canary_percent', 'disruption', 'fence_after', 'max_concurrent', 'on_node_down', 'rebalance'],
    ...['session_affinity', 'weight_label'],
  ],
  'deploy.placement': ['affinities', 'priority', 'strategy'],
  'deploy.resources.reservations': ['pids'],
  'deploy.update_config': ['canary', 'max_error_ratio', 'progress_deadline'],
  'deploy.rollback_config': ['progress_deadline'],
  'ports.[]': ['interface', 'proxy_protocol'],
  'volumes.[].tmpfs': ['options'],
  'volumes.[].volume': ['driver', 'driver_opts', 'existing'],
};

/** Each extension with the path of its mapping. */
export const EXTENSION_KEYS = Object.entries(OWN_KEYS).flatMap(([path, keys]) =>
  keys.map((key) => ({ key, extension: `x-${key.replaceAll('_', '-')}`, steps: path === '' ? [] : path.split('.') })),
);

export function withExtensionSchemas(service: Schema): Schema {
  const below = (schema: Schema, step: string): Schema =>
    (step === '[]' ? schema['items'] : propertiesOf(schema)[step]) as Schema;
  return EXTENSION_KEYS.reduce((extended, { key, extension, steps }) => {
    const own = [...steps, key].reduce(below, service);
    return extend(extended, { [steps.join('.')]: { [extension]: [String(own['description']), own] } });
  }, service);
}
