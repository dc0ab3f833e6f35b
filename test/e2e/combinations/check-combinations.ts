/**
 * `npm run test:e2e -- combinations`: takes generated services through `trial init` and `trial run`. A correct one must
 * pass, and a mistake must be found. A service with a wrong result is reduced to the fewest traits that still have it.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, resolve } from 'node:path'
import { Command, InvalidArgumentError } from 'commander'
import fc from 'fast-check'
import { check, counts } from '../../../scripts/check-report.ts'
import {
  MISTAKE_NAMES,
  nameOf,
  reduced,
  type Service,
  serviceNamed,
  services,
  traitsOf,
} from '../../service/verdict/traits.ts'
import { campaign } from '../stores/projects.ts'
import { coveringServices } from './covering-services.ts'
import { programOf } from './program.ts'
import { initProject, writeProject } from './project.ts'

/** A mistake is tried among so many traits. Fewer would hide nothing, and more would only cost time. */
const TRAITS_BESIDE_MISTAKE = [4, 5]

function positive(text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new InvalidArgumentError('It must be a whole number above 0.')
  return Number(text)
}

function addService(text: string, others: readonly Service[] = []): readonly Service[] {
  try {
    return [...others, serviceNamed(text)]
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message)
  }
}

const options = new Command('check-combinations')
  .description('do generated services get the right verdict? The default is --pairs --mistakes 1')
  .option('--pairs', 'correct services among which every pair of traits occurs')
  .option('--random <N>', 'so many correct services with random traits', positive)
  .option('--mistakes <N>', 'so many services for each mistake', positive)
  .option('--only <SERVICE...>', 'these services, as in input=lifecycle,output=direct', addService)
  .option('--seed <N>', 'seed of the choice of services', positive, 1)
  .option('--seeds <N>', 'trials of each correct service', positive, 8)
  .option('--whole', 'run default campaigns, with risks, shrinking and reports')
  .option('--no-reduce', 'do not reduce a service with a wrong result')
  .option('--list', 'only print the services')
  .option('--out <DIR>', 'write the projects here, and keep them')
  .parse()
  .opts<{
    pairs?: true
    random?: number
    mistakes?: number
    only?: readonly Service[]
    seed: number
    seeds: number
    whole?: true
    reduce: boolean
    list?: true
    out?: string
  }>()

function chosenServices(): readonly Service[] {
  const { pairs, random, mistakes, only, seed } = options
  const isDefault = (pairs ?? random ?? mistakes ?? only) === undefined
  const faulty = MISTAKE_NAMES.flatMap((mistake, at) => {
    const small = services(mistake).filter(one => TRAITS_BESIDE_MISTAKE.includes(traitsOf(one).length))
    return fc.sample(small, { seed: seed + at, numRuns: mistakes ?? Number(isDefault) })
  })
  const covering = pairs || isDefault ? coveringServices(seed) : []
  return [...(only ?? []), ...covering, ...fc.sample(services(), { seed, numRuns: random ?? 0 }), ...faulty]
}

interface Result {
  /** A reduced service must have the same kind of result. */
  readonly kind: string
  readonly isRight: boolean
  readonly details: readonly string[]
}

async function resultOf(service: Service, folder: string): Promise<Result> {
  writeProject(service, folder)
  const init = await initProject(service, folder)
  writeFileSync(join(folder, 'init.log'), init.stderr + init.stdout)
  if (init.code !== 0)
    return { kind: `init ends with ${init.code}`, isRight: false, details: (init.stdout || init.stderr).split('\n', 2) }
  const isCorrect = service.mistake === undefined
  const brief = [...(isCorrect ? ['--seeds', `${options.seeds}`] : []), '--no-risks', '--no-shrink', '--no-report']
  const outcome = await campaign(folder, [
    '--seed',
    'a',
    '--jobs',
    '1',
    '--max-failures',
    '1',
    ...(options.whole ? [] : brief),
  ])
  writeFileSync(join(folder, 'run.json'), JSON.stringify(outcome))
  const {
    trials,
    valid,
    known,
    failures: [failure],
    undecided,
    problems,
  } = outcome
  if (failure !== undefined)
    return { kind: failure.anomaly, isRight: !isCorrect, details: [`after ${trials} trials: ${failure.title}`] }
  const details = [...new Set(undecided.map(({ reason }) => reason)), ...problems.map(one => JSON.stringify(one))]
  const passes = valid > 0 && valid + known === trials && details.length === 0
  return { kind: passes ? 'passes' : 'unknown', isRight: passes && isCorrect, details }
}

async function checkService(service: Service, out: string): Promise<string> {
  const newFolder = (): string => mkdtempSync(join(out, 'plans-'))
  const folder = newFolder()
  const { kind, isRight, details } = await resultOf(service, folder)
  const { mistakeLine } = programOf(service)
  const text = [`${kind} (${basename(folder)}${mistakeLine ? `/main.js:${mistakeLine}` : ''})`, ...details]
  if (isRight) return text.join('\n    ')
  const isSame = async (plainer: Service) => (await resultOf(plainer, newFolder())).kind === kind
  if (options.reduce) text.push(`reduced to --only ${nameOf(await reduced(service, isSame))}`)
  throw new Error(text.join('\n    '))
}

async function checkAll(all: readonly Service[]): Promise<void> {
  const out = resolve(options.out ?? mkdtempSync(join(tmpdir(), 'kafka-trial-combinations-')))
  mkdirSync(out, { recursive: true })
  for (const service of all) await check(nameOf(service), () => checkService(service, out))
  if (counts.failed === 0 && options.out === undefined) rmSync(out, { recursive: true, force: true })
  else console.log(`the projects are in ${out}`)
  console.log(`${counts.passed} of ${all.length} services got the right result`)
  process.exitCode = counts.failed === 0 ? 0 : 1
}

if (options.list) console.log(chosenServices().map(nameOf).join('\n'))
else await checkAll(chosenServices())
