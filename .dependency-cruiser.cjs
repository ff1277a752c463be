const MANAGER = '^services/manager/src/';
const WORKER = '^services/worker/src/';
const API = `${MANAGER}api/`;
const SPEC = '\\.spec\\.ts$';

// From top to bottom. The READMEs describe the folders.
const MANAGER_ORDER = [
  'process',
  'api',
  'monitoring',
  'routes',
  'orchestration',
  'cluster',
  'volumes',
  'engines',
  'state',
];
const WORKER_ORDER = ['process', 'cluster', 'tasks', 'monitoring', 'volumes', 'images', 'network', 'proxy', 'base'];
const NETWORK_ORDER = ['doctor', 'filter', 'encryption', 'routing', 'dns', 'mesh', 'host', 'model'];

/** Rules by which each folder in `root` imports only the folders after it in `order`, and so no unlisted folder. */
function importsPointDown(name, root, order) {
  return order.map((folder, index) => ({
    name: `${name}-${folder}-imports-only-lower-folders`,
    comment: `From top to bottom: ${order.join(', ')}. Move what both need to the lower folder, or pass it in.`,
    severity: 'error',
    from: { path: `${root}${folder}/`, pathNot: SPEC },
    to: { path: `${root}[^/]+/`, pathNot: `${root}(${order.slice(index).join('|')})/` },
  }));
}

/** @type {import('dependency-cruiser').IConfiguration} */
module.exports = {
  forbidden: [
    {
      name: 'no-cycles',
      comment: 'A cycle hides which file comes first; extract what both need.',
      severity: 'error',
      from: {},
      to: { circular: true, viaOnly: { dependencyTypesNot: ['type-only'] } },
    },
    {
      name: 'no-type-cycles',
      comment: 'Types count too. The Raft core is one state machine, and the simulated engine is one with its client.',
      severity: 'error',
      from: { pathNot: '^libs/core/raft/|^libs/testing/src/simulation/sim-engine|/generated/' },
      to: { circular: true },
    },
    ...importsPointDown('manager', MANAGER, MANAGER_ORDER),
    ...importsPointDown('worker', WORKER, WORKER_ORDER),
    ...importsPointDown('network', `${WORKER}network/`, NETWORK_ORDER),
    {
      name: 'only-main-imports-the-process',
      comment: 'Any folder may import the other files beside main.ts, so they must not lead back to the top.',
      severity: 'error',
      from: { path: '^services/[^/]+/src/[^/]+$', pathNot: `/main\\.ts$|${SPEC}` },
      to: { path: '^services/[^/]+/src/(process|api)/' },
    },
    {
      name: 'network-folders-know-no-agent',
      comment: 'The files directly in network/ combine its folders.',
      severity: 'error',
      from: { path: `${WORKER}network/[^/]+/`, pathNot: SPEC },
      to: { path: `${WORKER}network/[^/]+$` },
    },
    {
      name: 'operator-api-knows-no-transport',
      comment: 'The operator API is served over gRPC and HTTP, and depends on neither.',
      severity: 'error',
      from: { path: `${API}operator/`, pathNot: SPEC },
      to: { path: `^libs/adapters/(grpc|http)/|${API}(?!operator/|audit/)` },
    },
    {
      name: 'use-cases-only-through-the-pipeline',
      comment: 'A use case that is reached without operator-api.ts is reached without authorisation.',
      severity: 'error',
      from: { path: MANAGER, pathNot: `${API}operator/|${SPEC}` },
      to: { path: `${API}operator/(control-handlers\\.ts|(?!base/)[^/]+/)` },
    },
    {
      name: 'docker-api-is-an-edge',
      comment:
        'A route maps JSON and calls the operator API, an operation or an engine. Only access checks read the store.',
      severity: 'error',
      from: { path: `${API}docker/(?!access/|backend\\.ts)`, pathNot: SPEC },
      to: {
        path: `^libs/core/store/|${MANAGER}`,
        pathNot: `${API}(docker|engine-operations)/|${MANAGER}engines/`,
      },
    },
    {
      name: 'routes-decide-no-access',
      comment: 'A route gets its objects from the scope of its operation, already found and checked.',
      severity: 'error',
      from: { path: `${API}(docker/(?!access/)[^/]+/|docker/proxy\\.ts|engine-operations/)`, pathNot: SPEC },
      to: { path: `${API}docker/(access/|backend\\.ts)|/(engine-access|container-locator)\\.ts$` },
    },
    {
      name: 'only-operations-act-as-the-manager',
      comment: 'That context has all rights. It is for the records that an authorised operation keeps.',
      severity: 'error',
      from: { pathNot: `${API}engine-operations/` },
      to: { path: `${API}engine-operations/as-manager\\.ts$` },
    },
    {
      name: 'engine-operations-know-no-edge',
      comment: 'Operations run in unit tests without HTTP, and read the store only through the operator API.',
      severity: 'error',
      from: { path: `${API}engine-operations/`, pathNot: SPEC },
      to: {
        path: `^libs/core/store/|${MANAGER}|^(node:)?http2?$`,
        pathNot: `${API}(engine-operations/|operator/operator-api\\.ts)|${MANAGER}engines/`,
      },
    },
    {
      name: 'core-is-pure',
      comment: 'The core decides; it does no I/O and knows no framework (docs/internals/architecture.md).',
      severity: 'error',
      from: { path: '^libs/core/', pathNot: '\\.spec\\.ts$' },
      // Addresses, cron patterns and time zones are arithmetic, and the library for cron is told every time.
      to: { dependencyTypes: ['core', 'npm', 'npm-dev'], pathNot: '(^|/)node_modules/(croner|ipaddr\\.js)/' },
    },
    {
      name: 'raft-knows-nobody',
      comment: 'Consensus must not know the store, gRPC or Nest.',
      severity: 'error',
      from: { path: '^libs/core/raft/', pathNot: '\\.spec\\.ts$' },
      to: { path: '^(libs|services|clients)/', pathNot: '^libs/core/(raft|base)/' },
    },
    {
      name: 'no-testing-in-production',
      comment: 'Fakes and the lab are for specs and tools.',
      severity: 'error',
      from: { path: '^(libs|services|clients)/', pathNot: '(\\.spec\\.ts$|^libs/testing/|/testing/)' },
      to: { path: '^(libs|services/worker)/testing/' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(^|/)(dist|node_modules)/' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.base.json' },
    enhancedResolveOptions: {
      conditionNames: ['@skep/source', 'import', 'types', 'default'],
      exportsFields: ['exports'],
    },
  },
};
