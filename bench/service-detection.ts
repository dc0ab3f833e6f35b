/**
 * `npm run bench:detection:services`: how soon a default campaign finds each faulty service, or how its report explains
 * it.
 */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { ExitCode } from '../src/base/exit-code.ts'
import { PACKAGE } from '../src/base/package-folder.ts'
import { TrialError } from '../src/base/trial-error.ts'
import { optimiseLess } from '../src/campaign/short-campaign.ts'
import { wholeNumber } from '../src/cli/suggest.ts'
import { FAULTY_SERVICES, type FaultyService } from './detect/faulty-services.ts'
import { MeasuredBuild } from './detect/measured-build.ts'
import { sumOf } from './detect/processor-time.ts'
import { SavedResults } from './detect/saved-results.ts'
import { type Explanation, explainService, truthOf } from './detect/service-causes.ts'
import { searchService, type ServiceFinding, type ServiceResult } from './detect/service-search.ts'

interface Flags {
  readonly only?: string[]
  readonly seed: string
  readonly trials: string
  readonly build: string
  readonly out: string
  readonly anew?: boolean
  readonly causes?: boolean
}

interface Measurement {
  readonly services: readonly FaultyService[]
  readonly build: string
  /** Of the build. */
  readonly id: string
  readonly saved: SavedResults
}

const row = (name: string, trial: string, seconds: string, findings: string): string =>
  `${name.padEnd(22)}${trial.padStart(10)}${seconds.padStart(9)}  ${findings}`.trimEnd()

const describe = ({ kind, anomaly, cause }: ServiceFinding): string => `${kind} ${anomaly}${cause ? ` (${cause})` : ''}`

function lineOf(name: string, { found, others, tried, unknown, processorSeconds }: ServiceResult): string {
  const findings = [
    ...(found === null ? [] : [describe(found)]),
    ...new Set(others.map(other => `not counted: ${describe(other)}`)),
    ...(unknown === 0 ? [] : [`${unknown} unknown`]),
  ]
  return row(name, found ? `${found.trial}` : `not in ${tried}`, processorSeconds.toFixed(0), findings.join('; '))
}

async function measureSearch(
  { services, build, id, saved }: Measurement,
  { seed, out, ...flags }: Flags,
): Promise<void> {
  const trials = wholeNumber('--trials', flags.trials, 1, 1_000)
  const results: ServiceResult[] = []
  console.log(row('service', 'trial', 'seconds', 'finding'))
  for (const service of services) {
    const key = [service.name, seed, trials]
    const folder = resolve(out, `${id}-${encodeURIComponent(seed)}-${trials}`, service.name)
    const result =
      saved.get<ServiceResult>(key) ?? saved.save(key, await searchService(service, { build, seed, trials, folder }))
    results.push(result)
    console.log(lineOf(service.name, result))
  }
  const found = results.filter(result => result.found !== null).length
  const seconds = sumOf(results.map(({ processorSeconds }) => processorSeconds)).toFixed(0)
  console.log(`${found} of ${results.length} found in ${seconds} processor seconds, with build ${id} and seed ${seed}`)
}

const causeRow = (name: string, cause: string, truth: string, line: string, reworded: string): string =>
  `${name.padEnd(23)}${cause.padEnd(25)}${truth.padEnd(8)}${line.padEnd(6)}${reworded}`

const causeIn = ({ fails, causes }: Explanation): string => (fails ? causes.join(', ') || 'none' : 'NO FAILURE')

async function measureCauses({ services, build, id, saved }: Measurement, { out }: Flags): Promise<void> {
  const counts = { true: 0, false: 0, absent: 0, changed: 0, lines: 0, passing: 0 }
  const folders = resolve(out, `${id}-causes`)
  const explain = async (service: FaultyService, isReworded: boolean): Promise<Explanation> => {
    const key = ['causes', isReworded ? `${service.name}-reworded` : service.name]
    const replay = { build, folder: join(folders, key[1]!), isReworded }
    return saved.get<Explanation>(key) ?? saved.save(key, await explainService(service, replay))
  }
  // Each replay compiles its service and its libraries again, and ends before optimised code pays off.
  if (process.versions.node.startsWith('20.')) optimiseLess()
  console.log(causeRow('service', 'cause', 'truth', 'line', 'reworded'))
  for (const service of services) {
    const written = await explain(service, false)
    const other = await explain(service, true)
    const truth = truthOf(written.causes, service)
    const isSame = causeIn(written) === causeIn(other)
    const hasLine = written.fails && written.hasLine
    counts[written.fails ? truth : 'passing']++
    if (!isSame) counts.changed++
    if (hasLine) counts.lines++
    const reworded = `${isSame ? 'same' : `CHANGED to ${causeIn(other)}`}${other.hasOtherWords ? '' : ' (none logged)'}`
    console.log(causeRow(service.name, causeIn(written), written.fails ? truth : '', hasLine ? 'yes' : 'no', reworded))
  }
  console.log(
    `causes: ${counts.true} true, ${counts.false} false, ${counts.absent} absent, ${counts.changed} changed by other ` +
      `words; ${counts.lines} of ${services.length} stories have the line of the mistake`,
  )
  if (counts.passing > 0) console.log('replace each plan in bench/detect/plans that has no failure')
  console.log(`the reports are in ${folders}/*/failure.txt`)
  if (counts.false + counts.changed + counts.passing > 0) process.exitCode = ExitCode.Invalid
}

async function main(flags: Flags): Promise<void> {
  const build = resolve(flags.build)
  if (!existsSync(join(build, 'dist/build-id.json')))
    throw new TrialError('usage', `'${build}' has no build of Kafka Trial`, 'run `npm run build` there')
  const { id } = new MeasuredBuild(build, build)
  const saved = new SavedResults(join(flags.out, 'results.jsonl'), id, flags.anew)
  const services = FAULTY_SERVICES.filter(({ name }) => flags.only?.includes(name) ?? true)
  await (flags.causes === true ? measureCauses : measureSearch)({ services, build, id, saved }, flags)
}

const flags = new Command('bench:detection:services')
  .description('the trial and the processor time at which each faulty service is found')
  .addOption(new Option('--only <NAME...>', 'only these services').choices(FAULTY_SERVICES.map(({ name }) => name)))
  .addOption(new Option('--causes', 'replay the stored plans, and check their causes').conflicts(['seed', 'trials']))
  .option('--seed <SEED>', 'base seed', 'services')
  .option('--trials <N>', 'trials at most for each service', '25')
  .option('--build <DIR>', 'the built checkout or package to measure', PACKAGE)
  .option('--out <DIR>', 'keeps results and tokens; saved results are not measured again', 'reports/runs/services')
  .option('--anew', 'measure again what is saved')
  .parse()
  .opts<Flags>()

try {
  await main(flags)
} catch (error) {
  if (!(error instanceof TrialError)) throw error
  console.error(`error: ${error.message}\nhint: ${error.hint ?? ''}`)
  process.exitCode = ExitCode.Usage
}
