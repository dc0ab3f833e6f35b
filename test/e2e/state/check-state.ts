/**
 * `npm run test:e2e -- state`: the default check must find each mistake in `services`, and pass each correct program.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command, InvalidArgumentError, Option } from 'commander'
import { check, counts } from '../../../scripts/check-report.ts'
import { campaign, type Outcome } from '../stores/projects.ts'
import { EMPTY_SINKS, type Program, PROGRAMS } from './programs.ts'

const HERE = fileURLToPath(new URL('.', import.meta.url))

function positive(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('It must be a whole number above 0.')
  return Number(text)
}

const options = new Command('check-state')
  .description(`are mistakes of state found, and do correct programs pass? ${EMPTY_SINKS}=1 empties \`sinks\``)
  .addOption(new Option('--runtime <KIND>', 'how the programs run').choices(['entry', 'command']).default('entry'))
  .addOption(new Option('--only <NAME...>', 'only these programs').choices(PROGRAMS.map(({ name }) => name)))
  .addOption(new Option('--correct', 'only the correct programs').conflicts('only'))
  .option('--seeds <N>', 'trials of each program with `entry`', positive, 30)
  .option('--rounds <N>', 'experiments of each program with `command` (default: one full sweep)', positive)
  .option('--parallel <N>', 'programs that run at the same time', positive, 1)
  .option('--seed <BASE>', 'base seed', 'state')
  .option('--out <DIR>', 'write the reports here, and keep them')
  .parse()
  .opts<{
    runtime: string
    only?: string[]
    correct?: true
    seeds: number
    rounds?: number
    parallel: number
    seed: string
    out?: string
  }>()

const out = resolve(options.out ?? mkdtempSync(join(tmpdir(), 'kafka-trial-state-')))

const describeFailure = ({ anomaly, title, accept }: Outcome['failures'][number]): readonly string[] => [
  `${anomaly}: ${title}`,
  ...(accept ? [`accept: ${accept}`] : []),
]

async function run({ name, isCorrect }: Program): Promise<string> {
  const { runtime, seeds, rounds, seed } = options
  const flags = [
    ...(runtime === 'entry' ? [name, '--seeds', `${seeds}`] : [`${name}-command`]),
    ...(runtime === 'command' ? ['--conditions', 'none'] : []),
    ...(rounds === undefined ? [] : ['--rounds', `${rounds}`]),
    // The report of an expected failure would take longer than finding it.
    ...(isCorrect ? [] : ['--max-failures', '1', '--no-report']),
  ]
  const outcome = await campaign(HERE, [
    ...flags,
    '--seed',
    seed,
    '--jobs',
    '1',
    '--no-shrink',
    '--out',
    join(out, name),
  ])
  const { trials, valid, invalid, unknown, known, failures, undecided, problems } = outcome
  const text = [
    `${valid} valid, ${invalid} invalid, ${unknown} unknown, ${known} with known issues`,
    ...failures.flatMap(describeFailure),
    ...new Set(undecided.map(({ reason }) => `unknown: ${reason}`)),
    ...problems.map(problem => JSON.stringify(problem)),
  ].join('\n    ')
  const isExpected = isCorrect ? valid > 0 && valid + known === trials : failures.length > 0
  if (!isExpected) throw new Error(text)
  return text
}

const chosen = PROGRAMS.filter(({ name, isCorrect }) =>
  options.correct ? isCorrect : (options.only?.includes(name) ?? true),
)
const passed = new Set<Program>()
// The loops share one iterator, so that each program runs once.
const queue = chosen.values()
await Promise.all(
  Array.from({ length: options.parallel }, async () => {
    for (const program of queue) if (await check(program.name, () => run(program))) passed.add(program)
  }),
)

function tally(isCorrect: boolean): string {
  const programs = chosen.filter(program => program.isCorrect === isCorrect)
  return `${programs.filter(program => passed.has(program)).length} of ${programs.length}`
}

if (counts.failed === 0 && options.out === undefined) rmSync(out, { recursive: true, force: true })
else console.log(`the reports are in ${out}`)
console.log(`${tally(false)} mistakes were found, ${tally(true)} correct programs passed`)
process.exitCode = counts.failed === 0 ? 0 : 1
