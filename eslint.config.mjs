import nx from '@nx/eslint-plugin';
import tseslint from 'typescript-eslint';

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

export default tseslint.config(
  {
    ignores: ['**/dist', '**/node_modules', '.nx'],
  },
  {
    files: ['**/*.{ts,tsx,mjs,cjs}'],
    extends: [...tseslint.configs.recommendedTypeChecked],
    plugins: { '@nx': nx },
    languageOptions: { parserOptions: { project: 'tsconfig.eslint.json', tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/no-misused-promises': 'error',
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/no-non-null-assertion': 'error',
      '@typescript-eslint/consistent-type-imports': 'error',
      '@typescript-eslint/explicit-module-boundary-types': 'error',
      '@typescript-eslint/switch-exhaustiveness-check': 'error',
      '@typescript-eslint/require-await': 'off',
      '@typescript-eslint/no-unused-vars': [
        'error',
        { ignoreRestSiblings: true, argsIgnorePattern: '^_', varsIgnorePattern: '^_' },
      ],
      'no-restricted-syntax': [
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
  },
  {
    files: ['services/**', 'libs/adapters/**', 'libs/helper-containers/**'],
    ignores: tests,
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
    ignores: ['**/*.spec.ts'],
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
      'no-restricted-syntax': [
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
    languageOptions: { parserOptions: { project: 'clients/dashboard/tsconfig.json' } },
    rules: {
      'no-restricted-syntax': [
        'error',
        { selector: "JSXAttribute[name.name='dangerouslySetInnerHTML']", message: 'Render text, never HTML.' },
      ],
    },
  },
  {
    // Tests and JavaScript need no type annotations, and what has none is `any`.
    files: [...tests, '**/*.{mjs,cjs}'],
    rules: {
      '@typescript-eslint/explicit-module-boundary-types': 'off',
      '@typescript-eslint/no-unsafe-argument': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unsafe-call': 'off',
      '@typescript-eslint/no-unsafe-member-access': 'off',
      '@typescript-eslint/no-unsafe-return': 'off',
    },
  },
  {
    // Tools read their configuration, and Vitest a reporter, from the default export.
    files: ['**/*.config.{ts,mjs}', 'tools/suite/src/reporter.ts'],
    rules: { 'no-restricted-syntax': 'off' },
  },
);
