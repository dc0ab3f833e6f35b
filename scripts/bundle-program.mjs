/**
 * Bundles the program into `dist`, because Node takes much longer to load hundreds of small files than a few large
 * ones. Part of `npm run build`. Modules that several entries share come into files of their own, so that a command
 * loads little that it does not need. Source maps lead back to the sources.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { rolldown } from 'rolldown'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
/** Everything that is started, imported by users or loaded by its file name. Paths in `dist` are the same. */
const ENTRIES = [
  'src/index',
  'src/vitest/index',
  'src/cli/main',
  'src/cli/check/check-worker',
  'src/campaign/executors/campaign-worker',
  'src/campaign/fleet/trial-process',
  'src/trial/write-build-id',
  'src/service/databases/run-migrations',
  'src/service/databases/synchronize',
  'src/service/runtime/process/node-preload',
  'src/backend/processes/namespace/agent',
  'src/service/databases/stores/bridge-thread',
  'reports/page/shown-time',
  'bench/main',
  'bench/fleet/instant-worker',
  'bench/detection',
  'bench/detect/trial-process',
  'bench/checkers/main',
  'bench/for-scripts',
]
const NOTES = 'dist/.build'

/** Parts with code of `bench` only are not in the package, as `bench` itself. */
const folderOf = ({ moduleIds }) =>
  moduleIds.length > 0 && moduleIds.every(id => id.startsWith(join(ROOT, 'bench'))) ? 'bench/parts' : 'src/parts'

const program = await rolldown({
  input: Object.fromEntries(
    ENTRIES.map(name => [name, join(ROOT, `${name}.ts`)]).filter(([, path]) => existsSync(path)),
  ),
  platform: 'node',
  tsconfig: false,
  // Packages are loaded from node_modules.
  external: /^[^./](?!:)/,
  transform: { target: 'es2022' },
  logLevel: 'warn',
})
const { output } = await program.write({
  dir: join(ROOT, 'dist'),
  format: 'esm',
  entryFileNames: '[name].js',
  chunkFileNames: chunk => `${folderOf(chunk)}/[name].js`,
  // Reports and errors contain names of classes.
  keepNames: true,
  comments: false,
  sourcemap: true,
})
await program.close()
mkdirSync(join(ROOT, NOTES), { recursive: true })
writeFileSync(join(ROOT, NOTES, 'program.json'), JSON.stringify({ files: output.map(({ fileName }) => fileName) }))
