import { defineConfig } from 'oxlint';

/** The rules of typescript-eslint's set "recommended-type-checked" that need no options here. */
const RECOMMENDED = [
  'no-array-constructor',
  'no-unused-expressions',
  'no-var',
  'prefer-const',
  'prefer-rest-params',
  'prefer-spread',
  'typescript/await-thenable',
  'typescript/ban-ts-comment',
  'typescript/no-array-delete',
  'typescript/no-base-to-string',
  'typescript/no-duplicate-enum-values',
  'typescript/no-duplicate-type-constituents',
  'typescript/no-empty-object-type',
  'typescript/no-explicit-any',
  'typescript/no-extra-non-null-assertion',
  'typescript/no-floating-promises',
  'typescript/no-for-in-array',
  'typescript/no-implied-eval',
  'typescript/no-misused-new',
  'typescript/no-misused-promises',
  'typescript/no-namespace',
  'typescript/no-non-null-asserted-optional-chain',
  'typescript/no-redundant-type-constituents',
  'typescript/no-require-imports',
  'typescript/no-this-alias',
  'typescript/no-unnecessary-type-assertion',
  'typescript/no-unnecessary-type-constraint',
  'typescript/no-unsafe-argument',
  'typescript/no-unsafe-assignment',
  'typescript/no-unsafe-call',
  'typescript/no-unsafe-declaration-merging',
  'typescript/no-unsafe-enum-comparison',
  'typescript/no-unsafe-function-type',
  'typescript/no-unsafe-member-access',
  'typescript/no-unsafe-return',
  'typescript/no-unsafe-unary-minus',
  'typescript/no-wrapper-object-types',
  'typescript/only-throw-error',
  'typescript/prefer-as-const',
  'typescript/prefer-namespace-keyword',
  'typescript/prefer-promise-reject-errors',
  'typescript/restrict-plus-operands',
  'typescript/restrict-template-expressions',
  'typescript/triple-slash-reference',
  'typescript/unbound-method',
];

const clockAndChance = [
  {
    object: 'Date',
    property: 'now',
    message: 'The core is told the time; it never asks (docs/internals/architecture.md).',
  },
  {
    object: 'Math',
    property: 'random',
    message: 'Randomness comes in as a parameter (docs/internals/architecture.md).',
  },
];

const pureCode = ['libs/core/*/src/**/*.ts', 'services/worker/src/network/**/{*-plan,render-*}.ts'];
const tests = ['**/*.spec.ts', '**/testing/**', '**/testing.ts', 'test/**'];

export default defineConfig({
  ignorePatterns: ['**/dist', '**/node_modules', '.nx'],
  options: { typeAware: true },
  plugins: ['typescript'],
  categories: { correctness: 'off' },
  jsPlugins: [{ name: 'eslint-js', specifier: 'oxlint-plugin-eslint' }, '@nx/oxlint/boundaries-plugin'],
  rules: {
    ...Object.fromEntries(RECOMMENDED.map((rule) => [rule, 'error'])),
    'typescript/no-non-null-assertion': 'error',
    'typescript/consistent-type-imports': 'error',
    'typescript/explicit-module-boundary-types': 'error',
    'typescript/switch-exhaustiveness-check': 'error',
    'no-unused-vars': ['error', { ignoreRestSiblings: true, argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
    'eslint-js/no-restricted-syntax': [
      'error',
      { selector: 'ExportAllDeclaration[exportKind="value"]', message: 'List what is exported, by name.' },
      { selector: 'ExportDefaultDeclaration', message: 'Use a named export.' },
      { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
      {
        selector: "CallExpression[callee.name='forwardRef']",
        message: 'A cycle of modules: extract a port instead.',
      },
      {
        selector: "CallExpression[callee.property.name='toMatchObject'] Property > Literal[regex]",
        message: 'A bare regular expression matches any string here. Use expect.stringMatching.',
      },
    ],
    '@nx/enforce-module-boundaries': [
      'error',
      {
        enforceBuildableLibDependency: true,
        // The npm launcher is no project, and the "prepare" script shares its choice of Node.js.
        allow: ['../../../deploy/npm/node-runtime.mjs'],
        depConstraints: [
          {
            sourceTag: 'type:core',
            onlyDependOnLibsWithTags: ['type:core', 'type:contracts', 'type:testing'],
            bannedExternalImports: ['@grpc/*', '@nestjs/*', 'rxjs', 'ioredis', 'pino', 'prom-client'],
          },
          { sourceTag: 'type:contracts', onlyDependOnLibsWithTags: [] },
          { sourceTag: 'type:format', onlyDependOnLibsWithTags: ['type:core', 'type:contracts', 'type:testing'] },
          { sourceTag: 'type:port', onlyDependOnLibsWithTags: ['type:core', 'type:contracts'] },
          {
            sourceTag: 'type:use-case',
            onlyDependOnLibsWithTags: ['type:core', 'type:port', 'type:format', 'type:contracts'],
          },
          {
            sourceTag: 'type:adapter',
            onlyDependOnLibsWithTags: ['type:port', 'type:core', 'type:contracts', 'type:testing'],
          },
          { sourceTag: 'type:testing', onlyDependOnLibsWithTags: ['type:core', 'type:port', 'type:contracts'] },
          {
            sourceTag: 'scope:manager',
            notDependOnLibsWithTags: ['scope:worker', 'scope:client'],
          },
          {
            sourceTag: 'scope:worker',
            notDependOnLibsWithTags: ['scope:manager', 'scope:client'],
          },
          {
            sourceTag: 'scope:client',
            notDependOnLibsWithTags: ['scope:manager', 'scope:worker'],
          },
          {
            sourceTag: 'type:app',
            onlyDependOnLibsWithTags: [
              'type:core',
              'type:port',
              'type:adapter',
              'type:format',
              'type:use-case',
              'type:contracts',
              'type:testing',
            ],
          },
          {
            sourceTag: 'type:test',
            onlyDependOnLibsWithTags: [
              'type:core',
              'type:port',
              'type:adapter',
              'type:format',
              'type:contracts',
              'type:testing',
              'type:use-case',
              'type:app',
            ],
          },
          {
            sourceTag: 'type:tool',
            onlyDependOnLibsWithTags: [
              'type:core',
              'type:port',
              'type:adapter',
              'type:format',
              'type:use-case',
              'type:contracts',
              'type:testing',
              'type:app',
            ],
          },
        ],
      },
    ],
  },
  overrides: [
    {
      files: ['services/**', 'libs/adapters/**', 'libs/helper-containers/**'],
      excludeFiles: tests,
      rules: {
        'no-restricted-properties': [
          'error',
          { object: 'AbortSignal', property: 'timeout', message: 'It can leak: use timeoutSignal of @skep/ports.' },
        ],
      },
    },
    {
      // The second fence around the core; the first is Nx tags above, the third each library's tsconfig with types: [].
      // The data plane's plans and renderers are pure too, and have only this fence.
      files: pureCode,
      excludeFiles: ['**/*.spec.ts'],
      rules: {
        'no-restricted-imports': [
          'error',
          {
            patterns: [
              {
                group: ['node:*', 'fs', 'net', 'path'],
                message: 'The core does no I/O (docs/internals/architecture.md).',
              },
            ],
          },
        ],
        'no-restricted-properties': ['error', ...clockAndChance],
        'eslint-js/no-restricted-syntax': [
          'error',
          { selector: 'AwaitExpression', message: 'The core is synchronous (docs/internals/architecture.md).' },
          {
            selector:
              'FunctionDeclaration[async=true], ArrowFunctionExpression[async=true], FunctionExpression[async=true]',
            message: 'The core is synchronous (docs/internals/architecture.md).',
          },
          {
            selector: "NewExpression[callee.name='Date'][arguments.length=0]",
            message: 'The core is told the time; it never asks.',
          },
          {
            selector: "CallExpression[callee.property.name='localeCompare']",
            message: 'Order must not depend on the locale: use compareText.',
          },
          {
            selector: 'CallExpression[callee.property.name=/^(sort|toSorted)$/][arguments.length=0]',
            message: 'Give the order: sort() without a comparator is by UTF-16 text, even for numbers.',
          },
          { selector: 'ExportAllDeclaration[exportKind="value"]', message: 'List what is exported, by name.' },
          { selector: 'TSEnumDeclaration', message: 'Use a union of string literals.' },
        ],
      },
    },
    {
      // The page runs in a browser, and shows users' text only as text.
      files: ['clients/dashboard/src/**'],
      rules: {
        'eslint-js/no-restricted-syntax': [
          'error',
          { selector: "JSXAttribute[name.name='dangerouslySetInnerHTML']", message: 'Render text, never HTML.' },
        ],
      },
    },
    {
      // Nest reads the classes of a method's parameters at run time, from the metadata of its decorators.
      files: ['**/*.controller.ts'],
      rules: { 'typescript/consistent-type-imports': 'off' },
    },
    {
      // Tests and JavaScript need no type annotations, and what has none is `any`.
      files: [...tests, '**/*.{mjs,cjs}'],
      rules: {
        'typescript/explicit-module-boundary-types': 'off',
        'typescript/no-unsafe-argument': 'off',
        'typescript/no-unsafe-assignment': 'off',
        'typescript/no-unsafe-call': 'off',
        'typescript/no-unsafe-member-access': 'off',
        'typescript/no-unsafe-return': 'off',
      },
    },
    {
      // Tools read their configuration, and Vitest a reporter, from the default export.
      files: ['**/*.config.{ts,mjs}', 'tools/suite/src/reporter.ts'],
      rules: { 'eslint-js/no-restricted-syntax': 'off' },
    },
  ],
});
