/** Tells knip, which `npm run lint` runs, where the search for unused files and exports begins. */
import { readFileSync } from 'node:fs'
import { CHECKS } from './test/e2e/checks.ts'

const bundled = JSON.parse(readFileSync('scripts/program-entries.json', 'utf8')) as string[]

export default {
  entry: [
    ...bundled.map(name => `${name}.ts`),
    ...Object.values(CHECKS),
    'reports/page/client/{main.tsx,buttons.ts}',
    'docs/site/.vitepress/config.ts',
    'scripts/*.{ts,mjs}',
    'scripts/browser/{check-matrix.ts,long-plan.mjs}',
    'scripts/mutate/{trial-worker,switches,verdict-switches}.ts',
    'scripts/slow/reporter.ts',
    'test/released/**/trial.config.ts',
    'test/e2e/state/trial.config.ts',
    'bench/detect/services/*/trial.config.ts',
    'bench/gate/{trial.config.ts,programs/*.mjs}',
    'test/service/programs/{database-logins.ts,key-value.ts,lease.ts,log-reader.mjs,notices.mjs,stores-positions.mjs}',
    'test/service/programs/{dispatcher,notifier,operations*,pinger}.mjs',
    'test/service/programs/without-faults/*.mjs',
    'test/service/hosting/node/observer/store.mjs',
    'test/**/*.{test,e2e}.ts',
    'test/setup/{build.ts,progress.ts,runner.ts,*.mjs}',
    'test/reports/story/checked-story.ts',
  ],
  project: [
    '{src,checkers,workloads,reports,bench,test,scripts}/**/*.{ts,tsx,mjs}',
    // These files are loaded by name, or are programs of users that the checks copy and run.
    '!src/api/commonjs/types/**',
    '!test/released/*/project/*.mjs',
    '!scripts/{clients,services,user-project,runner-project}/**',
  ],
  include: ['files', 'exports', 'types'],
  ignoreIssues: { '**/generated/**': ['types'] },
}
