/** The part of `trial init` for a project with services: chooses one, learns its definition, and says how it went. */
import { serviceEvidence } from '../../../checkers/evidence/evidence.ts'
import { existsSync, statSync } from 'node:fs'
import { dirname, posix, relative, resolve, sep } from 'node:path'
import { prepareOut } from '../../replay/run-store/write-artifacts.ts'
import type { ExitCode } from '../../base/exit-code.ts'
import { TrialError } from '../../base/trial-error.ts'
import { without } from '../../base/without.ts'
import { commandOfService, findCommands } from '../../init/command/find-commands.ts'
import type { Checkout, FoundCommand } from '../../init/command/found-command.ts'
import { typedCommand } from '../../init/command/typed-command.ts'
import { configText } from '../../init/config-text.ts'
import { givenEnv, givenEnvFile, givenRecords, givenRoutes, givenSetup } from '../../init/given/given-input.ts'
import { finalDraft, type LearnedService, learnService, surmiseService } from '../../init/learn-service.ts'
import { addOnOf, blockingCallOf } from '../../init/obstacles.ts'
import { composeWarnings } from '../../init/parsers/compose.ts'
import { mayReplace } from '../../init/project/program-choice.ts'
import { progressOf } from '../../init/progress.ts'
import { openProject } from '../../init/project/project.ts'
import { repositoryOf } from '../../service/hosting/project-files.ts'
import { ON_PURPOSE } from '../../service/service-finding.ts'
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import { takesRequests, withRequests, withResponders } from '../../init/requests/complete-service.ts'
import { candidateOf, findServices, type FoundService, serviceOfFile } from '../../init/project/survey.ts'
import { tryDraft, workloadOf } from '../../init/try-draft.ts'
import { type TriedService, tryService } from '../../init/try-service.ts'
import { checkedParts, sinkLines } from '../../trial/users/sink-counts.ts'
import type { CliOutput } from '../output.ts'
import { initCommand } from './init-command.ts'
import { initSystem } from './init-system.ts'
import { conclude, hasUndecided, LOSES, PASSES_IF_ACCEPTED, refuse, UNTRIED, writeDraft } from './conclude.ts'
import { writeConfig } from '../../init/draft-file.ts'
import { whyNotLoaded } from '../../init/load-draft.ts'
import { learningFor, type PlacedRequest, type ServiceRequest, tellTry } from './service-request.ts'
import { assumptionsOf, tell } from './tell-service.ts'
import { factLine } from '../../init/fact-lines.ts'
import { pairsOf } from '../service-flags.ts'
import { triedWithLines } from '../../init/propose-from-findings.ts'
import { hasLooped, withoutTimes } from '../../init/repetitions.ts'
import type { Draft, Run } from '../../init/draft.ts'
import { withLateWork } from '../../init/late-work.ts'
import { withRefusalSinks } from '../../init/refusal-sinks.ts'
import { hasEqualRecords } from '../../init/lost-inputs.ts'

/** Programs that are tried until one works. */
const MAX_PROGRAMS = 3
const COST =
  'That costs real time, leaves fewer kinds of faults, and a failure is repeated instead of replayed exactly.'

const way = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/')

/** @returns undefined for a project without a Kafka client */
export async function initService(request: ServiceRequest, output: CliOutput): Promise<ExitCode | undefined> {
  const { file, wanted, switches, metadata } = request
  const repository = repositoryOf('.')
  const below = way(repository, '.')
  const project = openProject(repository, below)
  for (const warning of composeWarnings(project, below)) output.line(warning)
  const services = findServices(project, below)
  const checkout = { project, root: repository }
  const commands = findCommands(checkout, below)
  const programs = [
    ...services
      .filter(one => one.isConsumer || takesRequests(one))
      .map(({ name, entry }) => ({ name, main: entry.file })),
    ...commands.filter(({ isConsumer }) => isConsumer),
  ]
  const otherPrograms = (main: string) =>
    programs.flatMap(one => (one.main === main ? [] : `${one.name} (${one.main})`))
  const here = way(repository, dirname(resolve(file)))
  const root = posix.join(way(dirname(file), repository) || '.', '/')
  const place = { file, root, here: here.startsWith('..') ? '' : here, switches, metadata }
  const inProject = (sample: string): string => way(repository, sample)
  const note = (sentence: string): void => output.warn(sentence)
  const given = {
    records: givenRecords(request.records, inProject, note),
    routes: request.requests.flatMap(word => givenRoutes(word, inProject, note)),
    envFiles: new Map(request.envFiles.map(one => [inProject(one), givenEnvFile(one)])),
    env: givenEnv(pairsOf('--env', request.env)),
    setup: request.setup.map(givenSetup),
  }
  const placed = { ...request, place, given, otherPrograms }
  const ofSystem = await initSystem(checkout, below, placed, output)
  if (ofSystem !== undefined) return ofSystem
  const asProcess = (found: readonly FoundCommand[]) => initCommand(found, placed, output)
  if (request.command.length > 0) {
    const all = [...commands, ...services.map(service => commandOfService(checkout, service))]
    const meant = all.filter(({ name }) => name === wanted)
    return asProcess([typedCommand(request.command, meant.length > 0 ? meant : all, checkout, below)])
  }

  const path = wanted === undefined ? '' : way(repository, wanted)
  const named = services.filter(({ name, home, entry }) => name === wanted || path === home || path === entry.file)
  const chosen = commands.filter(({ name, folder, main }) =>
    wanted === undefined
      ? services.length === 0 || (commands[0]!.isConsumer && !services.some(({ isConsumer }) => isConsumer))
      : named.length === 0 && (name === wanted || [folder, main, posix.dirname(main)].includes(path)),
  )
  if (chosen.length > 0) return asProcess(chosen)
  if (wanted !== undefined && named.length === 0) {
    const all = [...services, ...commands].map(({ name }) => name)
    const names = all.length > 0 ? `, or one of: ${all.join(', ')}` : ''
    if (!existsSync(wanted) || !statSync(wanted).isFile() || /\.(?:py|go|java|kt)$/.test(wanted))
      throw new TrialError(
        'usage',
        `this project has no service '${wanted}'`,
        `give --service the file of a program${names}`,
      )
    named.push(serviceOfFile(project, path, below))
  }
  const candidates = wanted === undefined ? services : named
  if (candidates.length === 0 && given.records.length + given.routes.length > 0)
    throw new TrialError('usage', 'no program with a Kafka client was found here', 'add its command last: -- COMMAND')
  return candidates.length === 0 ? undefined : initEntry(candidates, services, checkout, placed, output)
}

/** For a service in Node, which runs in the simulation unless it has a native add-on. */
async function initEntry(
  candidates: readonly FoundService[],
  services: readonly FoundService[],
  checkout: Checkout,
  request: PlacedRequest,
  output: CliOutput,
): Promise<ExitCode> {
  const blocks = blockingCallOf(candidates[0]!) !== undefined
  const isTried = request.isTried && request.isInstalled && !blocks && candidates[0]!.entry.file !== ''
  const learned = isTried
    ? await bestOf(candidates, services, request, output)
    : surmiseService(candidates[0]!, request.given)
  const { service } = learned
  const obstacle = isTried ? learned.obstacle : addOnOf(service)
  if (obstacle?.kind === 'native' && service.entry.file !== '') {
    tell(output, [`${obstacle.text}, so ${service.name} runs as a real process and not in the simulation.`, COST])
    return initCommand([commandOfService(checkout, service)], request, output)
  }
  if (obstacle !== undefined) return refuse(service.name, service.entry.file, obstacle.text, request, output)
  const run: Run = (draft, options) => tryDraft(draft, request.place, options)
  const tries = (because: string): void => tellTry(output, `${service.name}: ${masked(because)}`)
  const completed = learned.hasSideEffects ? await withLateWork(learned, run, tries) : learned
  return writeAndTell(await withRefusalSinks(completed, run), { ...request, isTried }, output)
}

async function writeAndTell(first: LearnedService, request: PlacedRequest, output: CliOutput): Promise<ExitCode> {
  const { isTried } = request
  // A draft that was not tried may need packages that are not installed yet, so it cannot be loaded.
  const problem = isTried ? await whyNotLoaded(finalDraft(first), request.place) : undefined
  if (problem !== undefined) return refuse(first.service.name, first.service.entry.file, problem, request, output)
  const mayWork = isTried && first.hasSideEffects && !first.lacksTables
  const [learned, tried] = mayWork ? await wholeTrial(first, request, output) : [{ ...first, draft: finalDraft(first) }]
  const outcome = tried === undefined ? withoutTrial(learned, isTried) : confirmed(tried, learned, request, output)
  writeDraft(learned, outcome.isReady, request)
  const facts = [...assumptionsOf(learned), ...outcome.facts]
  return conclude(learned, { ...outcome, main: learned.service.entry.file, facts }, request, output)
}

const inputsOf = ({ fields, feeds }: Draft): string =>
  !('requests' in fields) ? 'records' : feeds.length > 0 ? 'records and requests' : 'requests'

const withoutTrial = ({ lacks }: LearnedService, isTried: boolean) => ({
  isReady: !isTried && lacks.length === 0,
  answer: UNTRIED,
  facts: [],
})

/** One whole trial without faults. If varied records leave it without a verdict, the plain ones are taken. */
async function wholeTrial(learned: LearnedService, { place }: PlacedRequest, output: CliOutput) {
  const run = async (draft: Draft): Promise<TriedService> => {
    tellTry(output, `${learned.service.name}: a whole trial without faults`)
    // The check that keeps a rejecting service from passing would hide the trial's own reason.
    const workload = await workloadOf({ ...draft, rejectingSinks: [] }, place)
    writeConfig(place.file, configText(draft, place.root, place.here, place.metadata), false)
    return tryService(workload, place.metadata)
  }
  const trial = async (one: LearnedService): Promise<readonly [LearnedService, TriedService]> => {
    const counted = finalDraft(one)
    // Side effects that differ in earnest, as the two entries of a transfer do, need no `times` and no decision.
    const uncounted = withoutTimes(counted)
    const first = uncounted && (await run(uncounted))
    if (first?.verdict === 'valid') return [{ ...one, draft: uncounted! }, first]
    // A service that is expelled from its group, or that never flushes its buffer, cannot mean to.
    const isMistake = hasLooped(one.observed!) || Boolean(one.bufferedTopics?.length)
    const [draft, tried] = await triedWithLines(counted, run, ({ objections }) => (isMistake ? [] : objections))
    return [{ ...one, draft }, tried]
  }
  const varied = await trial(learned)
  const [{ plain, assumes }, { verdict, finding }] = varied
  if (losesInput(...varied)) return varied
  // A wrong state may be a lost update, which two instances also make without faults.
  if (plain === undefined || verdict === 'valid' || isRace(finding)) return varied
  const other = await trial({
    ...learned,
    draft: plain,
    plain: undefined,
    assumes: assumes.filter(line => !line.startsWith('varies')),
  })
  return other[1].verdict === 'valid' || losesInput(...other) ? other : varied
}

/** Whether the trial has found a loss, and equal inputs have results: in the tries, or mostly in the trial itself. */
function losesInput({ draft, plain, lossyInputs = [] }: LearnedService, tried: TriedService): boolean {
  const { finding, reason, sideEffects } = tried
  if (finding?.anomaly !== 'never-handled' || reason !== undefined) return false
  const { topic } = serviceEvidence(finding)
  if (topic === undefined ? lossyInputs.length > 0 : lossyInputs.includes(topic)) return true
  const isMostlyHandled = sideEffects?.places.some(one => one.isRequired && 2 * one.reached > sideEffects.records)
  return topic !== undefined && plain === undefined && hasEqualRecords(draft, topic) && isMostlyHandled === true
}

const isRace = (finding: TriedService['finding']): boolean => finding?.anomaly === 'wrong-state'

/** The first program whose records have side effects, or else whose requests have, or the one that got furthest. */
async function bestOf(
  candidates: readonly FoundService[],
  programs: readonly FoundService[],
  request: PlacedRequest,
  output: CliOutput,
): Promise<LearnedService> {
  // Paths in the config begin at its folder.
  prepareOut(dirname(request.file))
  const learningOf = learningFor(request, (draft, options) => tryDraft(draft, request.place, options), output)
  const consumers = candidates.filter(({ isConsumer }) => isConsumer)
  const learn = async (service: FoundService) =>
    withResponders(await learnService(service, learningOf(service.name)), programs, learningOf)
  const isFinal = ({ hasSideEffects, obstacle }: LearnedService) => hasSideEffects || obstacle?.kind === 'not-installed'
  const further = (best: LearnedService | undefined, other: LearnedService): LearnedService =>
    best === undefined || other.hasSideEffects || isWorthMore(other, best) ? other : best
  let best: LearnedService | undefined
  const mayTry = (service: FoundService): boolean =>
    best === undefined || mayReplace(candidateOf(best.service), best.observed!, candidateOf(service))
  for (const service of consumers.slice(0, MAX_PROGRAMS)) {
    if (!mayTry(service)) continue
    const learned = await learn(service)
    best = further(best, learned)
    if (isFinal(learned)) break
  }
  best &&= await withRequests(best)
  // A sample of a record is not meant for a program that reads no topic.
  if (best !== undefined && request.given.records.length > 0) return best
  // What stops a consumer is worth more to the user than a trial of another program.
  const others = best?.obstacle === undefined ? candidates.filter(({ isConsumer }) => !isConsumer) : []
  for (const service of others.slice(0, best === undefined ? MAX_PROGRAMS : 1)) {
    if (best !== undefined && isFinal(best)) break
    if (!mayTry(service)) continue
    const learned = await withRequests(await learn(service))
    if (consumers.length === 0 || learned.hasSideEffects) best = further(best, learned)
  }
  return best!
}

/** Of two failures. Users want to hear of the program that their project starts. */
function isWorthMore(one: LearnedService, other: LearnedService): boolean {
  const isStarted = ({ service }: LearnedService): boolean => service.entry.place !== undefined
  if (isStarted(one) !== isStarted(other)) return isStarted(one)
  return progressOf(one.observed!) > progressOf(other.observed!)
}

/** Says how the whole trial went. */
function confirmed(tried: TriedService, learned: LearnedService, request: PlacedRequest, output: CliOutput) {
  const { bufferedTopics = [], lossyInputs = [], draft } = learned
  const { verdict, records, finding, reason, isReferenceStuck } = tried
  // Only the trials of a run have entities, and so an order to compare.
  const sideEffects = tried.sideEffects && without(tried.sideEffects, ['orderedPairs', 'orderedPairsBySink'])
  const isUndecided = hasUndecided(draft, request)
  const start = 'tried it once, without faults'
  // The config is right, and a run has something to find.
  const loops = verdict === 'invalid' && 'livelock' in serviceEvidence(finding ?? {})
  const repeats = verdict === 'invalid' && ['handled-twice', 'commit-off-by-one'].includes(finding?.anomaly ?? '')
  const stalls = verdict === 'unknown' && isReferenceStuck
  // Not done for the user: a loss without faults may be the worst finding of all.
  const topic = finding?.anomaly === 'never-handled' ? serviceEvidence(finding).topic : undefined
  const buffers = verdict === 'invalid' && bufferedTopics.some(one => one === topic)
  // Some records have their results, so the config is right, even if the service drops the others on purpose.
  const hasResults = sideEffects?.places.some(({ isRequired, reached }) => isRequired && reached > 0) === true
  const loses = losesInput(learned, tried) || (finding?.anomaly === 'never-handled' && hasResults)
  // With a reason, the trial would be unknown even without its duplicates.
  const works =
    verdict === 'valid' || loops || stalls || buffers || loses || isRace(finding) || (repeats && reason === undefined)
  const problem = loops
    ? 'already fails, in an endless loop'
    : isRace(finding)
      ? 'works, but ends in a wrong state'
      : buffers
        ? 'works, but its last records have no result'
        : loses
          ? LOSES
          : 'works, but does its work twice'
  const answer =
    verdict === 'valid'
      ? `${start}: ${isUndecided ? PASSES_IF_ACCEPTED : `all ${records} ${inputsOf(draft)} were processed`}`
      : stalls
        ? `${start}: it works, but stalls as a single instance. A run with \`instances: 1\` shows why`
        : `${start}: it ${problem}. ${finding?.title} A run with \`--faults none\` shows why`
  const hasDetails = output.verbose || !works
  // The counts are those of a config with the proposed lines, which the user may not accept.
  const { checked = [], notChecked = [] } =
    sideEffects === undefined || hasDetails || isUndecided ? {} : checkedParts(sideEffects)
  const facts = maskedSentences([
    ...(loses ? [] : lossyInputs).flatMap(input =>
      factLine('lost', [`some input of ${input} in an earlier try without faults, although equal input had results`]),
    ),
    ...factLine('checked', [checked.join('; ')]),
    ...factLine('unchecked', [notChecked.join('; ')]),
  ])
  const evidence = [
    ...(sideEffects !== undefined && hasDetails ? sinkLines(sideEffects).map(line => `  ${line}`) : []),
    ...(topic === undefined || buffers || loses ? [] : [ON_PURPOSE]),
  ]
  return { isReady: works, answer, reason: reason ?? finding?.title, facts, evidence }
}
