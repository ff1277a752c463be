# `npx lefthook install` puts these hooks in place.
pre-commit:
  parallel: true
  commands:
    format:
      glob: '*.{ts,mjs,json}'
      run: npx biome format --no-errors-on-unmatched {staged_files}
    # The fences around libs/core are rules of it.
    oxlint:
      glob: '*.{ts,mjs,cjs}'
      run: npx oxlint --no-error-on-unmatched-pattern {staged_files}
    contracts:
      glob: 'proto/**/*.proto'
      run: npm run contracts:check
    buf:
      glob: 'proto/**/*.proto'
      run: npx buf lint
commit-msg:
  commands:
    commitlint:
      run: npx commitlint --edit {1}
