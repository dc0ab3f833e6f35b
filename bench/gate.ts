/** `npm run bench:gate`: do correct programs pass the campaign of a pull request, and do faulty ones fail it? */
import { readFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { ExitCode } from '../src/base/exit-code.ts'
import { PACKAGE } from '../src/base/package-folder.ts'
import { TrialError } from '../src/base/trial-error.ts'
import { SavedResults } from './detect/saved-results.ts'
import { type CampaignResult, PULL_REQUEST, runProgram, versionOf } from './gate/campaign.ts'
import { isCorrect, type Program } from './gate/program.ts'
import { PROGRAMS } from './gate/programs.ts'
import { isRight, type Measured, summaryOf } from './gate/score.ts'

interface Flags {
  readonly only?: string[]
  readonly side?: string
  readonly seed: string
  readonly out: string
  readonly plain?: boolean
  readonly anew?: boolean
  readonly list?: boolean
}

const sideOf = (program: Program): string => (isCorrect(program) ? 'correct' : 'faulty')

const row = (name: string, side: string, numbers: readonly (string | number)[], result: string): string =>
  `${name.padEnd(29)}${side.padEnd(8)}${numbers.map(number => `${number}`.padStart(8)).join('')}  ${result}`

function lineOf(measured: Measured): string {
  const { program, result } = measured
  const numbers = [result.exitCode, result.trials, result.processorSeconds.toFixed(0)]
  const judged = [isRight(measured) ? 'right' : 'WRONG', ...result.anomalies].join(' ')
  return row(program.name, sideOf(program), numbers, judged)
}

function main({ only, side, seed, out, plain: isPlain = false, anew, list }: Flags): void {
  const chosen = PROGRAMS.filter(one => (only?.includes(one.name) ?? true) && (side ?? sideOf(one)) === sideOf(one))
  if (chosen.length === 0) throw new TrialError('usage', `none of these programs is ${side}`, 'leave out --side')
  const { id } = JSON.parse(readFileSync(join(PACKAGE, 'dist/build-id.json'), 'utf8')) as { id: string }
  const saved = new SavedResults(join(out, 'results.jsonl'), id, anew)
  const folders = resolve(out, `${id}-${encodeURIComponent(seed)}${isPlain ? '-plain' : ''}`)
  const measured: Measured[] = []
  console.log(row('program', 'side', ['exit', 'trials', 'seconds'], 'result'))
  for (const program of chosen) {
    const key = [program.name, versionOf(program, isPlain), seed]
    const run = () => saved.save(key, runProgram(program, { seed, isPlain, folder: join(folders, program.name) }))
    const result = saved.get<CampaignResult>(key) ?? (list === true ? undefined : run())
    if (result !== undefined) measured.push({ program, result })
    console.log(result ? lineOf({ program, result }) : row(program.name, sideOf(program), ['', '', ''], 'not run'))
  }
  for (const line of summaryOf(PROGRAMS, measured)) console.log(line)
  console.log(`build ${id}, seed ${seed}; the output of each campaign is in ${folders}`)
  if (!measured.every(isRight)) process.exitCode = ExitCode.Invalid
}

const flags = new Command('bench:gate')
  .description('how many correct programs pass the campaign of a pull request, and how many faulty ones fail it')
  .addOption(new Option('--only <NAME...>', 'only these programs').choices(PROGRAMS.map(({ name }) => name)))
  .addOption(new Option('--side <SIDE>', 'only these programs').choices(['correct', 'faulty']))
  .option('--seed <SEED>', 'base seed', PULL_REQUEST.seed)
  .option('--plain', 'leave out the lines that `trial init` or a campaign has printed')
  .option('--out <DIR>', 'keeps the results, which only the same build and program use again', 'reports/runs/gate')
  .option('--anew', 'measure again what is saved')
  .option('--list', 'show the programs and their saved results, and run nothing')
  .parse()
  .opts<Flags>()

try {
  main(flags)
} catch (error) {
  if (!(error instanceof TrialError)) throw error
  console.error(`error: ${error.message}\nhint: ${error.hint ?? ''}`)
  process.exitCode = ExitCode.Usage
}
