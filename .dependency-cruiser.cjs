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
      name: 'operator-api-knows-no-transport',
      comment: 'The operator API is served over gRPC and HTTP, and depends on neither.',
      severity: 'error',
      from: { path: '^services/manager/src/api/', pathNot: '\\.spec\\.ts$' },
      to: { path: '^libs/adapters/(grpc|http)/' },
    },
    {
      name: 'use-cases-only-through-the-pipeline',
      comment: 'A use case that is reached without operator-api.ts is reached without authorisation.',
      severity: 'error',
      from: { path: '^services/manager/src/', pathNot: '^services/manager/src/api/|\\.spec\\.ts$' },
      to: { path: '^services/manager/src/api/(control-handlers\\.ts|(?!base/)[^/]+/)' },
    },
    {
      name: 'http-is-an-edge',
      comment:
        'A route maps JSON and calls the operator API, an operation or an engine. Only access checks read the store.',
      severity: 'error',
      from: { path: '^services/manager/src/http/(?!access/|backend\\.ts)', pathNot: '\\.spec\\.ts$' },
      to: {
        path: '^(libs/core/store|services/manager/src)/',
        pathNot: '^services/manager/src/(http/|pool/|engine-operations/)',
      },
    },
    {
      name: 'routes-decide-no-access',
      comment: 'A route gets its objects from the scope of its operation, already found and checked.',
      severity: 'error',
      from: {
        path: '^services/manager/src/(http/(?!access/)[^/]+/|http/proxy\\.ts|engine-operations/)',
        pathNot: '\\.spec\\.ts$',
      },
      to: {
        path: '^services/manager/src/(http/(access/|backend\\.ts)|pool/engine-access\\.ts)|/container-locator\\.ts$',
      },
    },
    {
      name: 'only-operations-act-as-the-manager',
      comment: 'That context has all rights. It is for the records that an authorised operation keeps.',
      severity: 'error',
      from: { pathNot: '^services/manager/src/engine-operations/' },
      to: { path: '^services/manager/src/engine-operations/as-manager\\.ts$' },
    },
    {
      name: 'engine-operations-know-no-edge',
      comment: 'Operations run in unit tests without HTTP, and read the store only through the operator API.',
      severity: 'error',
      from: { path: '^services/manager/src/engine-operations/', pathNot: '\\.spec\\.ts$' },
      to: {
        path: '^(libs/core/store|services/manager/src)/|^(node:)?http2?$',
        pathNot: '^services/manager/src/(engine-operations/|pool/|api/operator-api\\.ts)',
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
      to: { path: '^libs/testing/' },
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
