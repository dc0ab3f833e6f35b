/**
 * `npm run mutate:verdict`: breaks randomly drawn guards of the verdict on services and of their input variants, one
 * at a time in a copy of the tree, and lists those that no test of every commit notices. A first run shows in which
 * tests each mutant would change a decision. Only these run with that mutant, the fastest first, until one fails.
 */
import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { groupBy } from '../../src/base/group-by.ts'
import { draw, type Site, sitesOf } from './mutants.ts'
import { Source } from './syntax.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const FOLDERS = ['src/service/verdict', 'src/service/definition/variants']
const TESTS = ['test/service/verdict', 'test/service/definition/variants']
const COPIED =
  'bin dist src checkers workloads reports compat scripts test package.json tsconfig.json vitest.config.ts'.split(' ')
/** A mutant that never ends counts as killed. */
const MAX_TESTS_MS = 900_000
/** The numbers of tests in successive runs of Vitest, each of which takes some seconds to start. */
const FIRST_BATCH = 20
const LATER_BATCHES = 300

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

interface Test {
  readonly file: string
  readonly name: string
  readonly seconds: number
}

const drawn = draw(sites, options.seed).slice(0, options.mutants)

function testsPass(filters: readonly string[], variables: object): boolean {
  const flags = ['--mode=mutation', '--project=short', '--project=guard', '--bail=1', '--maxWorkers=1']
  const args = [join(ROOT, 'node_modules/vitest/vitest.mjs'), 'run', ...flags, ...filters]
  const env = { ...process.env, MUTANTS: String(drawn.length), ...variables }
  return spawnSync(process.execPath, args, { cwd: tree, env, stdio: 'ignore', timeout: MAX_TESTS_MS }).status === 0
}

function addSwitches(chosen: readonly (readonly [number, Site])[]): void {
  for (const [path, own] of groupBy(chosen, ([, { mutant }]) => mutant.path)) {
    const switches = `${'../'.repeat(path.split('/').length - 1)}scripts/mutate/verdict-switches.ts`
    const text = sources.get(path)!.edited(own.flatMap(([id, { edits }]) => edits(id)))
    writeFileSync(join(tree, path), `import * as $m from '${switches}'\n${text}`)
  }
}

/** By mutant, the tests in which it would act. */
function reachingTests(): ReadonlyMap<number, readonly Test[]> {
  const log = join(tree, 'times.txt')
  writeFileSync(log, '')
  if (!testsPass(options.tests, { TEST_TIMES: log })) throw new Error('the tests fail without any mutant')
  const tests = new Map<number, Test[]>(drawn.map((_, id) => [id, []]))
  const acted = new Set<number>()
  for (const line of readFileSync(log, 'utf8').trimEnd().split('\n')) {
    const [first, seconds, kind, fullName = ''] = line.split('\t')
    if (kind === undefined) acted.add(Number(first))
    if (kind !== 'test') continue
    const parts = fullName.split(' > ')
    for (const id of acted) tests.get(id)!.push({ file: parts[0]!, name: parts.at(-1)!, seconds: Number(seconds) })
    acted.clear()
  }
  return tests
}

function survives(id: number, tests: readonly Test[]): boolean {
  const left = tests.toSorted((a, b) => a.seconds - b.seconds)
  for (let batch = left.splice(0, FIRST_BATCH); batch.length > 0; batch = left.splice(0, LATER_BATCHES)) {
    const names = batch.map(({ name }) => name.replace(/[^\w]/g, '.'))
    const files = new Set(batch.map(({ file }) => file))
    if (!testsPass([...files, `--testNamePattern=(?:${names.join('|')})$`], { MUTANT: String(id) })) return false
  }
  return true
}

try {
  for (const name of COPIED) cpSync(join(ROOT, name), join(tree, name), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(tree, 'node_modules'))
  const chosen = [...drawn.entries()].filter(([id]) => options.only?.includes(`${id + 1}`) ?? true)
  addSwitches(chosen)
  const tests = reachingTests()
  let survivors = 0
  for (const [id, { mutant }] of chosen) {
    const own = tests.get(id)!
    const hasSurvived = survives(id, own)
    survivors += Number(hasSurvived)
    const result = hasSurvived ? `SURVIVED the ${own.length} tests that reach it` : 'killed'
    console.log(`${id + 1} ${result}: ${mutant.path}:${mutant.line} ${mutant.text}`)
  }
  console.log(`${chosen.length - survivors} of ${chosen.length} mutants were killed; the code has ${sites.length}`)
} finally {
  rmSync(tree, { recursive: true, force: true })
}
