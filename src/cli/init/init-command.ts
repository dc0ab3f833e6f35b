/** The part of `trial init` for a service that runs as a real process: learns its definition, and says how it went. */
import { dirname, resolve } from 'node:path'
import { prepareOut } from '../../artifacts/write-artifacts.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { masked } from '../../base/secrets.ts'
import type { TrialError } from '../../base/trial-error.ts'
import type { ServiceOptions } from '../../service/definition/definition.ts'
import type { FoundCommand } from '../../init/command/found-command.ts'
import {
  CommandLearner,
  type LearnedCommand,
  progressOf,
  regularPlaces,
  type TryCommand,
  wordsOf,
} from '../../init/command/learn-command.ts'
import { configText, definitionText } from '../../init/config-text.ts'
import { offerLines } from '../../init/offers.ts'
import { sinkAssumptions } from '../../init/propose-sinks.ts'
import { networkAbilities, surveyCommand } from '../../service/injection/live/survey-command.ts'
import { STORES } from '../../service/definition/stores.ts'
import { evaluateConfig } from '../../trial/input/load-config.ts'
import { lastLinesOf } from '../../trial/service-log.ts'
import type { CliOutput } from '../output.ts'
import type { PlacedRequest } from './service-request.ts'
import { factLine, logLines, tell, tellLacks } from './tell-service.ts'
import { commandIn } from '../../init/obstacles.ts'

/** Programs that are tried until one works. */
const MAX_PROGRAMS = 2
const AGAIN = 'and run `trial init` again'
const NOT_INSTALLED =
  /No module named '?[\w.]+'?|Cannot find (?:module|package) '[^']+'|Could not locate the bindings file/
const NOT_GENERATED =
  /@prisma\/client did not initialize yet|Cannot find module '\.prisma|could not locate the Query Engine/

/** @param candidates the most likely first */
export async function initCommand(
  candidates: readonly FoundCommand[],
  request: PlacedRequest,
  output: CliOutput,
): Promise<ExitCode> {
  const { file, isTried, place } = request
  const refuse = ({ name, main }: FoundCommand, why: string): ExitCode => {
    tell(output, [`${name} (${main}) cannot be tested yet: ${why}`, `${file} was not written`])
    request.tellOthers(main)
    return ExitCode.Unknown
  }
  const network = await networkAbilities()
  let best: LearnedCommand | undefined
  for (const found of candidates.filter((one, at) => at === 0 || one.isConsumer).slice(0, MAX_PROGRAMS)) {
    const learner = new CommandLearner(found, network)
    if (best !== undefined && !(found.isBuilt && isTried)) break
    if (!found.isBuilt)
      return refuse(found, `it is not built. Run ${commandIn(found.build.command, found.build.folder)}, ${AGAIN}`)
    const learned = isTried ? await learner.learn(tries(found, request, output)) : learner.surmise()
    if (best === undefined || regularPlaces(learned.survey!).length > 0) best = learned
    if (!isTried || progressOf(learned.survey!) > 2) break
  }
  const { found, draft, survey } = best!
  const missing = survey?.reads.length === 0 ? lackOf(found, wordsOf(survey)) : undefined
  if (missing !== undefined) return refuse(found, missing)
  request.write(configText(draft, place.root, place.here), { needsPackage: false })
  const hasRun = survey !== undefined && survey.isRejected !== true
  tell(output, [hasRun ? 'it has learned:' : 'it assumes, without a try:', ...factsOf(best!).map(line => `  ${line}`)])
  request.tellOthers(found.main)
  const works = survey !== undefined && regularPlaces(survey).length > 0
  const isReady =
    survey === undefined
      ? draft.feeds.length > 0 && best!.foreignAddress === undefined
      : works && survey.verdict === 'valid'
  if (survey !== undefined && isReady)
    tell(output, [`tried it once, without faults: each record reached ${survey.places.join(', ')}`])
  else if (survey?.isRejected === true) tell(output, [`could not try it: ${survey.reason}`])
  else if (survey !== undefined)
    tell(output, [
      `tried it without faults, and it does not work yet: ${survey.reason ?? 'records only reach a dead-letter sink'}`,
      ...logLines(lastLinesOf(masked([...survey.output]))),
    ])
  for (const sentence of survey?.warnings ?? []) output.warn(`warning: ${found.name}: ${sentence}`)
  if (isReady) tell(output, offerLines(draft, file))
  else tellLacks(output, lacksOf(best!))
  output.line(
    isReady
      ? `next: ${request.run}`
      : `${file} does not work yet: correct it, and try it with \`${request.run} --faults none\``,
  )
  return isReady ? ExitCode.Valid : ExitCode.Unknown
}

/** What no config can make up for. */
function lackOf({ build }: FoundCommand, words: string): string | undefined {
  if (NOT_GENERATED.test(words)) return `Prisma's client is not generated. Run \`npx prisma generate\`, ${AGAIN}`
  const [missing] = NOT_INSTALLED.exec(words) ?? []
  if (missing !== undefined) return `${missing}. Run ${commandIn(build.command, build.folder)}, ${AGAIN}`
  if (/(?:loading|open) \.env\b/i.test(words)) return `it needs the file .env. Create it, if only empty, ${AGAIN}`
  return / needs the (?:program|package) /.test(words) ? `${words}, ${AGAIN}` : undefined
}

function tries({ name }: FoundCommand, { place, allowRealServers }: PlacedRequest, output: CliOutput): TryCommand {
  const { file, root, here } = place
  const told = new Set<string>()
  const warn = (sentence: string): void => {
    if (!told.has(sentence)) output.warn(`warning: ${name}: ${masked(sentence)}`)
    told.add(sentence)
  }
  let count = 0
  return async (draft, because) => {
    output.progress(`${name}, try ${++count}: ${masked(because)}`, true)
    // Paths in the config begin at its folder.
    prepareOut(dirname(file))
    try {
      const options = (await evaluateConfig(definitionText(draft, root, here), file)) as ServiceOptions
      return await surveyCommand(options, resolve(dirname(file)), { allowRealServers, warn })
    } catch (error) {
      // By its name: the config may have loaded this package a second time.
      if (!(error instanceof Error) || error.name !== 'TrialError') throw error
      // No other definition would help against a full folder.
      if ((error as TrialError).code === 'output') throw error
      const reason = `${error.message}: ${(error as TrialError).hint}`
      return {
        verdict: 'unknown',
        reason,
        anomaly: undefined,
        idle: [],
        reads: [],
        writes: [],
        places: [],
        instances: 2,
        output: [],
        isRejected: true,
      }
    }
  }
}

function factsOf({ draft, survey, records, tables, unfed, untriedMigration }: LearnedCommand): readonly string[] {
  const replaced = draft.written.replacedIn(draft.env)
  const databases = [
    ...(draft.postgres ? ['PostgreSQL'] : []),
    ...Object.keys(draft.stores ?? {}).map(store => STORES[store as keyof typeof STORES].title),
  ]
  return [
    ...factLine('command', [draft.written.words(draft.command!).join(' ')]),
    ...factLine(
      'replaced',
      replaced.length === 0 ? [] : [`${replaced.join(', ')}: the values may be secret. Put back what is not`],
    ),
    ...[...records].flatMap(([topic, { from }]) => factLine('reads', [topic, `records from ${from}`])),
    ...factLine('writes', survey?.writes ?? []),
    ...factLine('database', [...databases, ...(tables ? [`tables from ${tables.from}`] : [])]),
    ...factLine(
      'not run',
      untriedMigration ? [`\`${untriedMigration.join(' ')}\`: without isolation it could change a real database`] : [],
    ),
    ...factLine(
      'ports',
      Object.entries(draft.ports).map(([port, system]) => `${port} for ${system}`),
    ),
    ...factLine(
      'instances',
      'instances' in draft.fields
        ? ['1: a second one does not start, gets the same records, or cannot share `ports` on this system']
        : [],
    ),
    ...factLine(
      'unchecked',
      unfed.length === 0
        ? []
        : [`${unfed.join(', ')}: read, but given no records. To check one, move it from \`writes\` to \`feeds\``],
    ),
    ...factLine(
      'unchecked',
      'allowed' in draft.fields
        ? ['an id is there more than once even without faults, so `handled-twice` is allowed']
        : [],
    ),
    ...sinkAssumptions(draft),
  ]
}

function lacksOf({ draft, survey, foreignAddress }: LearnedCommand): readonly string[] {
  if (foreignAddress !== undefined && (survey === undefined || progressOf(survey) < 3)) {
    const { file, host, port, system } = foreignAddress
    return [
      `${file} has the address ${host}:${port}, and without isolation a trial can only stand in for localhost.`,
      `Write localhost:${port} there, or read a variable that \`env\` sets to '{${system}.host}:{${system}.port}'.`,
    ]
  }
  if (survey === undefined)
    return [
      'No topic is known. A run learns it, or write:',
      "  feeds: [{ name: 'YOUR_TOPIC', value: id => ({ id }) }],",
    ]
  if (survey.isRejected === true) return []
  if (survey.reads.length === 0)
    return ['It read no topic. Correct `command`, or give it the variables that it needs in `env`.']
  if (progressOf(survey) === 1)
    return [
      'It misses a table. Write:',
      `  ${draft.postgres ? 'postgres' : 'mysql'}: { migrations: './YOUR_SCHEMA.sql' },`,
    ]
  if (progressOf(survey) > 2) return []
  return [
    'Its records leave no row, record or call that carries their ids. Correct `value` in `feeds`, and add `seed` for',
    'rows or `responses` for calls that it needs. A file, a log or a database inside the process is not seen.',
  ]
}
