/** The part of `trial init` for a project with services: chooses one, learns its definition, and says how it went. */
import { existsSync, statSync } from 'node:fs'
import { dirname, posix, relative, resolve, sep } from 'node:path'
import { prepareOut } from '../../artifacts/write-artifacts.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { masked } from '../../base/secrets.ts'
import { TrialError } from '../../base/trial-error.ts'
import { commandOfService, findCommands } from '../../init/command/find-commands.ts'
import type { FoundCommand } from '../../init/command/found-command.ts'
import { configText } from '../../init/config-text.ts'
import type { Run } from '../../init/draft.ts'
import { finalDraft, type LearnedService, learnService, surmiseService } from '../../init/learn-service.ts'
import { addOnOf } from '../../init/obstacles.ts'
import { offerLines } from '../../init/offers.ts'
import { composeWarnings } from '../../init/parsers/compose.ts'
import { progressOf } from '../../init/progress.ts'
import { openProject } from '../../init/project.ts'
import { repositoryOf } from '../../service/project-files.ts'
import { takesRequests, withRequests, withResponders } from '../../init/requests/complete-service.ts'
import { findServices, type FoundService, NATIVE_CLIENT, serviceOfFile } from '../../init/survey.ts'
import { type ConfigPlace, tryDraft } from '../../init/try-draft.ts'
import { tryService } from '../../init/try-service.ts'
import { placeLines } from '../../trial/users/place-counts.ts'
import type { CliOutput } from '../output.ts'
import { initCommand } from './init-command.ts'
import type { PlacedRequest, ServiceRequest } from './service-request.ts'
import { assumptionsOf, evidenceOf, listOf, logLines, tell, tellLacks } from './tell-service.ts'

/** Programs that are tried until one works. */
const MAX_PROGRAMS = 3
const COST =
  'That costs real time, leaves fewer kinds of faults, and a failure is repeated instead of replayed exactly.'

const way = (from: string, to: string): string => relative(from, to).replaceAll(sep, '/')

/** @returns undefined for a project without a Kafka client */
export async function initService(request: ServiceRequest, output: CliOutput): Promise<ExitCode | undefined> {
  const { file, wanted } = request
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
  const tellOthers = (main: string): void => {
    const others = programs.filter(one => one.main !== main)
    if (others.length > 0) output.line(['other programs, to choose with --service NAME:', ...listOf(others)].join('\n'))
  }
  const here = way(repository, dirname(resolve(file)))
  const root = posix.join(way(dirname(file), repository) || '.', '/')
  const place = { file, root, here: here.startsWith('..') ? '' : here }
  const asProcess = (found: readonly FoundCommand[]) => initCommand(found, { ...request, place, tellOthers }, output)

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
  if (candidates.length === 0) return undefined

  const isNative = NATIVE_CLIENT.test(candidates[0]!.client)
  const isTried = request.isTried && request.isInstalled && !isNative && candidates[0]!.entry.file !== ''
  const learned = isTried ? await bestOf(candidates, services, place, output) : surmiseService(candidates[0]!)
  const { service } = learned
  const obstacle = isTried ? learned.obstacle : addOnOf(service)
  if (obstacle?.kind === 'native' && service.entry.file !== '') {
    tell(output, [`${obstacle.text}, so ${service.name} runs as a real process and not in the simulation.`, COST])
    return asProcess([commandOfService(checkout, service)])
  }
  if (obstacle !== undefined) {
    output.line(`${service.name} (${service.entry.file}) cannot be tested yet: ${masked(obstacle.text)}`)
    output.line(`${file} was not written`)
    tellOthers(service.entry.file)
    return ExitCode.Unknown
  }
  return writeAndTell({ ...learned, draft: finalDraft(learned) }, { ...request, isTried, place, tellOthers }, output)
}

async function writeAndTell(learned: LearnedService, request: PlacedRequest, output: CliOutput): Promise<ExitCode> {
  const { file, isTried, place, tellOthers } = request
  const { service, draft } = learned
  request.write(configText(draft, place.root, place.here))
  for (const line of [isTried ? 'it has learned:' : 'it assumes, without a try:', ...assumptionsOf(learned)])
    output.line(line)
  tellOthers(service.entry.file)
  const inputs = !('requests' in draft.fields)
    ? 'records'
    : draft.feeds.length > 0
      ? 'records and requests'
      : 'requests'
  const isReady = isTried
    ? learned.hasSideEffects && !learned.lacksTables && (await confirmed(file, inputs, output))
    : learned.lacks.length === 0
  if (isTried && !learned.hasSideEffects) tell(output, evidenceOf(learned))
  tellLacks(output, learned.lacks)
  if (isReady || learned.hasSideEffects) tell(output, offerLines(draft, file))
  const again = `${request.run} --faults none --seeds 1`
  output.line(isReady ? `next: ${request.run}` : `${file} does not work yet: correct it, and try it with \`${again}\``)
  return isReady ? ExitCode.Valid : ExitCode.Unknown
}

/** The first program whose records have side effects, or else whose requests have, or the one that got furthest. */
async function bestOf(
  candidates: readonly FoundService[],
  programs: readonly FoundService[],
  place: ConfigPlace,
  output: CliOutput,
): Promise<LearnedService> {
  // Paths in the config begin at its folder.
  prepareOut(dirname(place.file))
  const run: Run = (draft, options) => tryDraft(draft, place, options)
  const consumers = candidates.filter(({ isConsumer }) => isConsumer)
  let count = 0
  const tries = (service: FoundService) => (because: string) =>
    output.progress(`${service.name}, try ${++count}: ${masked(because)}`, true)
  const learn = async (service: FoundService) =>
    withResponders(await learnService(service, run, tries(service)), programs, run, tries)
  const isFinal = ({ hasSideEffects, obstacle }: LearnedService) => hasSideEffects || obstacle?.kind === 'not-installed'
  const further = (best: LearnedService | undefined, other: LearnedService): LearnedService =>
    best === undefined || other.hasSideEffects || isWorthMore(other, best) ? other : best
  let best: LearnedService | undefined
  for (const service of consumers.slice(0, MAX_PROGRAMS)) {
    const learned = await learn(service)
    best = further(best, learned)
    if (isFinal(learned)) break
  }
  best &&= await withRequests(best)
  // What stops a consumer is worth more to the user than a trial of another program.
  const others = best?.obstacle === undefined ? candidates.filter(({ isConsumer }) => !isConsumer) : []
  for (const service of others.slice(0, best === undefined ? MAX_PROGRAMS : 1)) {
    if (best !== undefined && isFinal(best)) break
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

/** One whole trial without faults, from the file as it is written. */
async function confirmed(file: string, inputs: string, output: CliOutput): Promise<boolean> {
  output.progress('a whole trial without faults', true)
  const { verdict, records, sideEffects, finding, reason, isReferenceStuck, log } = await tryService(file)
  const start = 'tried it once, without faults'
  // The config is right, and a run has something to find.
  const loops = verdict === 'invalid' && 'livelock' in Object(finding?.evidence)
  const repeats = verdict === 'invalid' && ['handled-twice', 'commit-off-by-one'].includes(finding?.anomaly ?? '')
  const stalls = verdict === 'unknown' && isReferenceStuck
  // With a reason, the trial would be unknown even without its duplicates.
  const works = verdict === 'valid' || loops || stalls || (repeats && reason === undefined)
  // Not done for the user: a loss without faults may be the worst finding of all.
  const { topic } = (finding?.anomaly === 'never-handled' ? Object(finding.evidence) : {}) as { topic?: string }
  const problem = loops ? 'already fails, in an endless loop' : 'works, but does its work twice'
  tell(output, [
    verdict === 'valid'
      ? `${start}: all ${records} ${inputs} were processed`
      : stalls
        ? `${start}: it works, but stalls as a single instance. A run with \`instances: 1\` shows why`
        : works
          ? `${start}: it ${problem}. ${finding!.title} A run with \`--faults none\` shows why`
          : `${start}, and it does not work yet: ${reason ?? finding?.title ?? verdict}`,
    ...(sideEffects === undefined ? [] : placeLines(sideEffects).map(line => `  ${line}`)),
    ...(works ? [] : logLines(log)),
    ...(topic === undefined ? [] : [`If that is no loss, write in the feed ${topic}:`, '  checked: false,']),
  ])
  return works
}
