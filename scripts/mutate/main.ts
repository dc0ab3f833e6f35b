/**
 * `npm run mutate:cluster`: measures how much of the simulated servers and reference clients a default campaign runs,
 * and what share of mechanically broken guards it notices.
 *
 * Measure each time with a new seed, so that nothing is tuned to a fixed list. Defects, fixes and ZooKeeper mode are
 * left out, and mutants can mask each other. A survivor counts as missed if it can break a behaviour that users
 * observe, and in doubt. It is harmless if it is equivalent, another guard covers it, or Kafka leaves the choice open.
 *
 * The command also lists the branches that trials rarely run. Give such a branch a buggify site, a bad request, an
 * unusual setting or a pause point. If no plan can reach it, say why in a comment that begins with `Unreached:`.
 */
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command, InvalidArgumentError, Option } from 'commander'
import { writeWhole } from '../../src/base/files/write-file.ts'
import { ExitCode } from '../../src/base/exit-code.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'
import { buildId } from '../../src/stored/build-id.ts'
import { emptyBaseline, finished, runBaseline } from './baseline.ts'
import { bundle, instrument } from './build.ts'
import { coverageList, coverageOf, coverageSummary } from './coverage.ts'
import { emptyHunt, Hunt } from './hunt.ts'
import { SavedPart } from './saved-part.ts'
import { readSources } from './scope.ts'
import { type Mutation, mutationList, mutationOf, mutationSummary } from './survivors.ts'
import { TrialThread } from './trials.ts'

/** Mutants in the build. More than half of them act in a long campaign. */
const CANDIDATES = 400
const RUNS = join(PACKAGE, 'reports/runs/mutate-cluster')

interface Options {
  readonly only?: 'coverage'
  readonly seed: string
  readonly trials: number
  readonly mutants: number
  readonly jobs: number
  readonly out?: string
  readonly json?: true
}

function count(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('It takes a whole number from 1 on.')
  return Number(text)
}

const options = new Command('mutate-cluster')
  .description('which branches does a default campaign run, and which broken guards does it notice?')
  .addOption(new Option('--only <PART>', 'without the mutants').choices(['coverage']))
  .option('--seed <BASE>', 'base seed of the trials, and seed of the draw', 'mutants')
  .option('--trials <N>', 'trials of the campaign', count, 2000)
  .option('--mutants <N>', 'mutants that act', count, 60)
  .option('--jobs <N>', 'worker threads', count, 1)
  .option('--out <DIR>', 'folder of the lists, and of the state from which the same command continues')
  .option('--json', 'print the result as JSON')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : ExitCode.Usage))
  .parse()
  .opts<Options>()

const { seed, trials, jobs } = options
const out = resolve(options.out ?? join(RUNS, `seed-${encodeURIComponent(seed)}`))
const build = instrument(readSources(PACKAGE), seed, CANDIDATES)
const identity = createHash('sha256')
  .update(JSON.stringify([buildId(), seed, [...build.code]]))
  .digest('hex')
const list = (name: string, lines: readonly string[]): void => writeWhole(join(out, name), `${lines.join('\n')}\n`)

for (const folder of [out, RUNS]) mkdirSync(folder, { recursive: true })
const folder = mkdtempSync(join(RUNS, 'build-'))
process.on('exit', () => rmSync(folder, { recursive: true, force: true }))
process.on('SIGINT', () => process.exit(ExitCode.Interrupted)).on('SIGTERM', () => process.exit(ExitCode.Terminated))
const worker = await bundle(PACKAGE, build, folder, buildId())
const threads = Array.from({ length: jobs }, () => new TrialThread(worker, build, seed, jobs))
const runners = threads.map(({ run }) => run)

const plain = new SavedPart(out, 'baseline.json', identity, emptyBaseline(build.branches.length))
const listUncovered = (): void => list('uncovered.txt', coverageList(coverageOf(build.branches, plain.state)))
await plain.continue(
  onTrial => runBaseline(plain.state, trials, runners, onTrial),
  () => {
    listUncovered()
    console.error(`without mutants: ${finished(plain.state).length} of ${trials} trials`)
  },
)
listUncovered()

async function huntMutants(): Promise<Mutation & { readonly processorSeconds: number }> {
  const mutated = new SavedPart(out, 'mutants.json', identity, emptyHunt())
  const hunt = new Hunt(plain.state, trials, mutated.state)
  const listMutants = (): Mutation => {
    const mutation = mutationOf(hunt, options.mutants, build.candidates, build.possible)
    list('mutants.txt', mutationList(mutation))
    return mutation
  }
  await mutated.continue(
    onRun => hunt.run(options.mutants, runners, onRun),
    () => console.error(`with mutants: ${hunt.state.runs} runs, ${listMutants().noticed.length} noticed`),
  )
  return { ...listMutants(), processorSeconds: Math.round(mutated.seconds) }
}

const coverage = { ...coverageOf(build.branches, plain.state), processorSeconds: Math.round(plain.seconds) }
const mutation = options.only === 'coverage' ? undefined : await huntMutants()
await Promise.all(threads.map(thread => thread.close()))

const seconds = coverage.processorSeconds + (mutation?.processorSeconds ?? 0)
const summary = [
  ...coverageSummary(coverage),
  ...(mutation === undefined ? [] : ['', ...mutationSummary(mutation)]),
  `\n${seconds} processor seconds; the lists are in ${out}`,
]
console.log(options.json ? JSON.stringify({ seed, build: buildId(), coverage, mutation }, null, 2) : summary.join('\n'))
