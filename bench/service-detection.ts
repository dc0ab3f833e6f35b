/** `npm run detect:services`: how soon a default campaign finds each faulty service. */
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Command, Option } from 'commander'
import { ExitCode } from '../src/base/exit-code.ts'
import { PACKAGE } from '../src/base/package-folder.ts'
import { TrialError } from '../src/base/trial-error.ts'
import { wholeNumber } from '../src/cli/suggest.ts'
import { FAULTY_SERVICES } from './detect/faulty-services.ts'
import { MeasuredBuild } from './detect/measured-build.ts'
import { sumOf } from './detect/processor-time.ts'
import { SavedResults } from './detect/saved-results.ts'
import { searchService, type ServiceFinding, type ServiceResult } from './detect/service-search.ts'

interface Flags {
  readonly only?: string[]
  readonly seed: string
  readonly trials: string
  readonly build: string
  readonly out: string
  readonly anew?: boolean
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

async function main({ only, seed, out, anew, ...flags }: Flags): Promise<void> {
  const [build, trials] = [resolve(flags.build), wholeNumber('--trials', flags.trials, 1, 1_000)]
  if (!existsSync(join(build, 'dist/build-id.json')))
    throw new TrialError('usage', `'${build}' has no build of Kafka Trial`, 'run `npm run build` there')
  const { id } = new MeasuredBuild(build, build)
  const saved = new SavedResults(join(out, 'results.jsonl'), id, anew)
  const results: ServiceResult[] = []
  console.log(row('service', 'trial', 'seconds', 'finding'))
  for (const service of FAULTY_SERVICES.filter(({ name }) => only?.includes(name) ?? true)) {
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

const flags = new Command('detect:services')
  .description('the trial and the processor time at which each faulty service is found')
  .addOption(new Option('--only <NAME...>', 'only these services').choices(FAULTY_SERVICES.map(({ name }) => name)))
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
