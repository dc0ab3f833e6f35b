/** The part of `trial init` for a service that runs as a real process: learns its definition, and says how it went. */
import { dirname } from 'node:path'
import { prepareOut } from '../../replay/run-store/write-artifacts.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { maskedSentences } from '../../base/secrets/secrets.ts'
import { CommandStart } from '../../init/command/command-start.ts'
import type { FoundCommand } from '../../init/command/found-command.ts'
import { learnCommand, surmiseCommand } from '../../init/command/learn-command.ts'
import type { Draft, Run } from '../../init/draft.ts'
import type { Learned } from '../../init/learn.ts'
import { commandIn } from '../../init/obstacles.ts'
import { mayReplace } from '../../init/project/program-choice.ts'
import { wordsOf } from '../../init/progress.ts'
import { sinkAssumptions } from '../../init/propose-sinks.ts'
import { commandOf, commandTries } from '../../init/try-command.ts'
import { installedPostgres } from '../../service/databases/postgres/real/installation.ts'
import { requireConsent } from '../../service/hosting/process/network/consent.ts'
import { STORES } from '../../service/definition/stores.ts'
import { networkAbilities } from '../../campaign/subjects/process/run-survey.ts'
import type { CliOutput } from '../output.ts'
import { conclude, hasUndecided, LOSES, PASSES_IF_ACCEPTED, refuse, UNTRIED, writeDraft } from './conclude.ts'
import { keepDraft, whyNotLoaded } from '../../init/load-draft.ts'
import { learningFor, type PlacedRequest } from './service-request.ts'
import { setupFacts } from './tell-service.ts'
import { factLine, replacedFacts } from '../../init/fact-lines.ts'
import { followOutput } from '../doctor/print-diagnosis.ts'
import { lostInputs } from '../../init/lost-inputs.ts'
import { triedWithLines } from '../../init/propose-from-findings.ts'
import { hasLooped } from '../../init/repetitions.ts'
import { observeCommand } from '../../init/observe.ts'
import { asExamination } from '../../init/doctor/examine.ts'
import { topicsLeftOut } from '../../init/left-out.ts'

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
  const { isTried, given } = request
  const machine = { ...(await networkAbilities()), postgres: installedPostgres() }
  let best: readonly [CommandStart, Learned] | undefined
  for (const found of candidates.filter((one, at) => at === 0 || one.isConsumer).slice(0, MAX_PROGRAMS)) {
    const { name, main, isBuilt, build, jarWithoutLibraries: jar } = found
    if (best !== undefined && !(isBuilt && isTried)) break
    if (best !== undefined && !mayReplace(best[0].found, best[1].observed!, found)) break
    if (!isBuilt) {
      const state = jar === undefined ? 'it is not built' : `${jar} lacks the libraries that it needs to start`
      const why = `${state}. Run ${commandIn(build.command, build.folder)}, ${AGAIN}, or add -- COMMAND`
      return refuse(name, main, why, request, output)
    }
    if (isTried) await requireConsent(`service '${name}'`, request.switches)
    const start = new CommandStart(found, machine)
    const learning = learningFor(request, processTries(name, request, output), output)(name)
    const learned = isTried ? await learnCommand(start, learning) : surmiseCommand(start, given)
    if (best === undefined || learned.hasSideEffects) best = [start, learned]
    if (learned.hasSideEffects) break
  }
  return tellCommand(...best!, request, output)
}

/** Writes what was learned of a real process, and says how a run of that config went. */
export async function tellCommand(
  start: CommandStart,
  tried: Learned,
  request: PlacedRequest,
  output: CliOutput,
): Promise<ExitCode> {
  const { found, foreignAddress } = start
  const { observed: last, hasSideEffects } = tried
  const missing = last?.process?.reads.length === 0 && !hasSideEffects ? lackOf(found, wordsOf(last)) : undefined
  const problem = missing ?? (last && (await whyNotLoaded(tried.draft, request.place)))
  if (problem !== undefined) return refuse(found.name, found.main, problem, request, output)
  const examine = (next: Draft) => examineConfig(next, request, output)
  const [draft, observed] = hasSideEffects
    ? await triedWithLines(tried.draft, examine, one => (hasLooped(one) ? [] : asExamination(one).objections))
    : [tried.draft, last]
  const learned = withUnfedTopics({ ...tried, draft, observed })
  const survey = observed?.process
  const loses = survey?.anomaly === 'never-handled' && lostInputs(draft, observed!).length > 0
  const hasInput = draft.feeds.length > 0 || 'requests' in draft.fields
  const isReady = survey
    ? hasSideEffects && (asExamination(observed!).verdict === 'valid' || loses)
    : hasInput && foreignAddress === undefined
  writeDraft(learned, isReady, request)
  const result = loses
    ? `it ${LOSES}. ${survey.reason} A run with \`--faults none\` shows why`
    : hasUndecided(draft, request)
      ? PASSES_IF_ACCEPTED
      : `each record reached ${survey?.sinks.join(', ')}`
  const answer = survey ? `tried it once, without faults: ${result}` : UNTRIED
  const facts = maskedSentences([...factsOf(start, learned)])
  const warnings = survey?.warnings?.map(sentence => `${found.name}: ${sentence}`)
  const lacks = isReady ? [] : [...lacksOf(start, learned), ...learned.lacks]
  return conclude({ ...learned, lacks }, { isReady, answer, main: found.main, facts, warnings }, request, output)
}

/** Runs the finished config as `trial doctor` would. The last try had other sinks and topics. */
async function examineConfig(draft: Draft, { place, switches, metadata }: PlacedRequest, output: CliOutput) {
  await keepDraft(draft, place)
  const { stop, ...listeners } = followOutput(`${draft.name}, the finished config`, output)
  return observeCommand(() => commandOf(draft, place), { switches, metadata, ...listeners }).finally(stop)
}

/** What no config can make up for. */
function lackOf({ build }: FoundCommand, words: string): string | undefined {
  if (NOT_GENERATED.test(words)) return `Prisma's client is not generated. Run \`npx prisma generate\`, ${AGAIN}`
  const [missing] = NOT_INSTALLED.exec(words) ?? []
  if (missing !== undefined) return `${missing}. Run ${commandIn(build.command, build.folder)}, ${AGAIN}`
  if (/(?:loading|open) \.env\b/i.test(words)) return `it needs the file .env. Create it, if only empty, ${AGAIN}`
  return / needs the (?:program|package) /.test(words) ? `${words}, ${AGAIN}` : undefined
}

export function processTries(name: string, { place, switches, metadata }: PlacedRequest, output: CliOutput): Run {
  const told = new Set<string>()
  const warn = (sentence: string): void => {
    if (!told.has(sentence)) output.warn(`warning: ${name}: ${maskedSentences(sentence)}`)
    told.add(sentence)
  }
  // Paths in the config begin at its folder.
  prepareOut(dirname(place.file))
  let count = 0
  return (draft, options) => {
    const { stop, ...listeners } = followOutput(`${name}, try ${++count}`, output)
    const tries = commandTries(place, { switches, metadata, warn, ...listeners })
    return tries(draft, options).finally(stop)
  }
}

function withUnfedTopics(learned: Learned): Learned {
  const { draft, observed, assumes, failingTopics = [] } = learned
  // A topic on whose records the service has failed has its own line, and would only fail again as a feed.
  const unfed = draft.writes
    .filter(topic => !failingTopics.includes(topic))
    .filter(topic => observed?.process?.reads.includes(topic) ?? draft.programs === undefined)
  const why = 'read, but given no records. To check one, move it from `writes` to `feeds`'
  return { ...learned, assumes: [...topicsLeftOut(unfed, observed, why), ...assumes] }
}

function factsOf({ tables, untriedMigration }: CommandStart, { draft, observed, assumes }: Learned): readonly string[] {
  const survey = observed?.process
  // The user's setup commands may have taken the place of the migrations that were found.
  const { migrations = [] } = draft.postgres ?? draft.stores?.mysql ?? {}
  const hasTables =
    tables !== undefined &&
    !tables.setup &&
    (migrations.length > 0 || (!draft.setup?.length && survey?.verdict === 'valid'))
  const databases = [
    ...(draft.postgres ? ['PostgreSQL'] : []),
    ...Object.keys(draft.stores ?? {}).map(store => STORES[store as keyof typeof STORES].title),
  ]
  return [
    ...factLine('command', draft.programs === undefined ? [draft.written.words(draft.command!).join(' ')] : []),
    ...replacedFacts(draft.written.replacedIn(draft.env)),
    ...factLine(
      'reads',
      draft.feeds.map(({ topic }) => topic),
    ),
    ...factLine('writes', survey?.writes ?? []),
    ...factLine('database', [...databases, ...(hasTables ? [`tables from ${tables.from}`] : [])]),
    ...setupFacts(draft),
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
    ...assumes,
    ...sinkAssumptions(draft),
  ]
}

function lacksOf({ foreignAddress }: CommandStart, { observed, hasSideEffects }: Learned): readonly string[] {
  if (foreignAddress !== undefined && !hasSideEffects) {
    const { file, host, port, system } = foreignAddress
    return [
      `${file} has the address ${host}:${port}, and without isolation a trial can only stand in for localhost.`,
      `Write localhost:${port} there, or read a variable that \`env\` sets to '{${system}.host}:{${system}.port}'.`,
    ]
  }
  return observed === undefined
    ? ['No topic is known. A run learns it, or write:', "  feeds: [{ name: 'YOUR_TOPIC', value: id => ({ id }) }],"]
    : []
}
