/**
 * `npm run mutate:verdict`: breaks randomly drawn guards of the verdict on services and of their input variants, one
 * at a time in a copy of the tree, and lists those that no test notices.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { draw, type Site, sitesOf } from './mutants.ts'
import { Source } from './syntax.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const FOLDERS = ['src/service/verdict', 'src/service/definition/variants']
const TESTS = ['test/service/verdict', 'test/service/definition/variants']
const COPIED =
  'bin src checkers workloads reports compat scripts test package.json tsconfig.json vitest.config.ts'.split(' ')
/** A mutant that never ends counts as killed. */
const MAX_TESTS_MS = 900_000
const switchOn = (
  path: string,
): string => `import * as $m from '${'../'.repeat(path.split('/').length - 1)}scripts/mutate/switches.ts'
$m.connect({ on: Uint8Array.of(1), acted: Uint8Array.of(0), ran: Uint8Array.of() })
`

const options = new Command('mutate-verdict')
  .option('--seed <TEXT>', 'seed of the draw', 'verdict')
  .option('--mutants <N>', 'how many are drawn', Number, 40)
  .option('--only <N...>', 'only the mutants with these numbers')
  .option('--tests <PATH...>', 'the tests that must notice them', TESTS)
  .parse()
  .opts<{ seed: string; mutants: number; only?: string[]; tests: string[] }>()

const paths = FOLDERS.flatMap(folder =>
  readdirSync(join(ROOT, folder), { recursive: true }).map(name => `${folder}/${name}`),
)
  .filter(path => path.endsWith('.ts'))
  .sort()
const sources = new Map(paths.map(path => [path, new Source(path, readFileSync(join(ROOT, path), 'utf8'))]))
const sites = [...sources.values()].flatMap(source => sitesOf(source, { has: () => true }))
const tree = mkdtempSync(join(tmpdir(), 'mutate-verdict-'))

function testsPass(): boolean {
  const flags = ['--mode=mutation', '--project=short', '--project=long', '--bail=1', '--maxWorkers=1']
  const args = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', ...flags, ...options.tests]
  return spawnSync(process.execPath, args, { cwd: tree, stdio: 'ignore', timeout: MAX_TESTS_MS }).status === 0
}

function survives({ mutant: { path }, edits }: Site): boolean {
  const source = sources.get(path)!
  writeFileSync(join(tree, path), switchOn(path) + source.edited(edits(0)))
  const hasSurvived = testsPass()
  writeFileSync(join(tree, path), source.text)
  return hasSurvived
}

try {
  for (const name of COPIED) cpSync(join(ROOT, name), join(tree, name), { recursive: true })
  for (const name of ['node_modules', 'dist']) symlinkSync(join(ROOT, name), join(tree, name))
  if (!testsPass()) throw new Error('the tests fail without any mutant')
  const drawn = [...draw(sites, options.seed).slice(0, options.mutants).entries()]
  const chosen = drawn.filter(([at]) => options.only?.includes(`${at + 1}`) ?? true)
  let survivors = 0
  for (const [at, site] of chosen) {
    const { path, line, text } = site.mutant
    const hasSurvived = survives(site)
    survivors += Number(hasSurvived)
    console.log(`${at + 1} ${hasSurvived ? 'SURVIVED' : 'killed'} ${path}:${line} ${text}`)
  }
  console.log(`${chosen.length - survivors} of ${chosen.length} mutants were killed; the code has ${sites.length}`)
} finally {
  rmSync(tree, { recursive: true, force: true })
}
