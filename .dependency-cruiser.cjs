const MANAGER = '^services/manager/src/';
const API = `${MANAGER}api/`;
const SPEC = '\\.spec\\.ts$';
const NETWORK_LAYERS = ['model', 'host', 'mesh', 'dns', 'encryption', 'filter', 'doctor'];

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
    {
      name: 'nothing-below-the-api-imports-it',
      comment: 'The API calls the rest of the manager. Only the process, which wires both, knows the API.',
      severity: 'error',
      from: { path: `${MANAGER}(?!api/|process/)`, pathNot: SPEC },
      to: { path: API },
    },
    {
      name: 'only-main-imports-the-process',
      comment: 'The process wires the other folders, and none of them knows it.',
      severity: 'error',
      from: { path: `${MANAGER}(?!process/|main\\.ts)`, pathNot: SPEC },
      to: { path: `${MANAGER}process/` },
    },
    {
      name: 'state-knows-no-subject',
      comment: 'Every other folder builds on state/.',
      severity: 'error',
      from: { path: `${MANAGER}state/`, pathNot: SPEC },
      to: { path: `${MANAGER}(?!state/|cluster/raft/member-choice\\.ts)` },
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
    ...NETWORK_LAYERS.map((layer, index) => ({
      name: `network-${layer}-imports-only-earlier-folders`,
      comment: `The worker's network folders are layered: ${NETWORK_LAYERS.join(', ')}.`,
      severity: 'error',
      from: { path: `^services/worker/src/network/${layer}/`, pathNot: '\\.spec\\.ts$' },
      to: {
        path: '^services/worker/src/network/',
        pathNot: `^services/worker/src/network/(${NETWORK_LAYERS.slice(0, index + 1).join('|')})/`,
      },
    })),
    {
      name: 'core-is-pure',
      comment: 'The core decides; it does no I/O and knows no framework (docs/internals/architecture.md).',
      severity: 'error',
      from: { path: '^libs/core/', pathNot: '\\.spec\\.ts$' },
      // Cron patterns and time zones are arithmetic, and the library that reads them is told every time.
      to: { dependencyTypes: ['core', 'npm', 'npm-dev'], pathNot: '(^|/)node_modules/croner/' },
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
