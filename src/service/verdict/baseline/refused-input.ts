/**
 * Finds input that a service refuses without faults, although the definition does not name that refusal. A reference
 * run refuses the same input, so no comparison would show that a typo has turned every refund into a dead letter.
 */
import { groupBy } from '../../../base/group-by.ts'
import { mayHoldRefusals, namesDeadLetters, suggestsDeadLetters } from '../../../base/names/dead-letter-names.ts'
import { parseSink, sinkName } from '../../../base/names/sink-name.ts'
import { shortened } from '../../../base/text/shortened.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { isOwnTopic, type Sinks } from '../../definition/sinks.ts'
import { shownBody } from '../../hosting/shown-body.ts'
import { isTopic, type LocatedStep, locateSteps } from '../observation/locate-steps.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import type { TrialReferences } from '../trial-references.ts'
import { refusedWithRemedy } from '../../refused-connections.ts'
import type { BaselineProblem } from './broken-service.ts'
import { commitOrder } from './commit-order.ts'
import { contentOf } from './shared-steps.ts'

const MAX_SHOWN_LENGTH = 300

const bySource = <Step extends ObservedStep>(steps: readonly Step[]) =>
  groupBy(
    steps.filter(({ checks }) => checks === 'all'),
    ({ source }) => source,
  )

/** The trial has made up the input of a variant, so the definition cannot name it. */
const mayBeRefused = ({ mayBeFiltered, isVaried }: LocatedStep): boolean => (mayBeFiltered ?? isVaried) === true

/** @param steps those of a run without faults */
export function deadLettered(steps: readonly LocatedStep[], run: RunObservation): BaselineProblem | undefined {
  const ofConnection = refusedWithRemedy(run.refusedAddresses)
  // The refused connections of real processes are only known after their verdict.
  const unlessRefused = run.realTime === undefined ? 'Set' : 'Unless a warning names a refused connection, set'
  for (const [source, own] of bySource(steps)) {
    const dead = own.filter(({ deadLetters }) => deadLetters.length > 0)
    // Whatever the definition names, the work on a feed is tested only if some record gets through.
    const isAll = dead.length === own.length
    const first = isAll ? dead[0] : dead.find(step => !mayBeRefused(step))
    if (first === undefined) continue
    const sink = first.deadLetters[0]!
    const counted = `${dead.length} of ${own.length} inputs of ${source} reach ${sink}`
    const ofInput = isAll
      ? `the records of ${source} reach ${sink}, so the service seems to reject them. ` +
        `${unlessRefused} \`feeds[].value\` to a payload that it accepts`
      : `${counted}. ${deadLetterAdvice(first, own)}`
    // The refused connection may be unrelated, unless no record gets through.
    const otherwise = isAll ? '' : `. If the dead letters have another cause: ${deadLetterAdvice(first, own)}`
    const text = ofConnection === undefined ? ofInput : `${counted}, and ${ofConnection}${otherwise}`
    const isOfSamples = !isAll && ofConnection === undefined && first.sample !== undefined && first.record !== undefined
    const declaration = isOfSamples && { acceptInFeed: deadLetteredLine(first, own), topic: source }
    // `trial init` may have guessed the role.
    const orResult = namesDeadLetters(sink) ? '' : `. If ${sink} holds results, give it the role 'result'`
    return { code: 'dead-lettered', sink, text: text + orResult, ...(declaration && { declaration }) }
  }
  return undefined
}

/** Finds a record that `deadLettered` names, and that the service has read and not dead-lettered. */
export function missingDeadLetter(steps: readonly LocatedStep[]): BaselineProblem | undefined {
  const step = steps.find(
    ({ needsDeadLetter, isRequired, missedBy, deliveries, deadLetters }) =>
      needsDeadLetter && isRequired && missedBy === undefined && deliveries.length > 0 && deadLetters.length === 0,
  )
  if (step === undefined) return undefined
  const { id, source, sample } = step
  const text =
    `record ${id} of ${source}${sample === undefined ? '' : ` (sample ${sample})`} reaches no sink with the role ` +
    "'dead-letter', although `deadLettered` names it. If such records need no dead letter, name them in `filtered` instead"
  return { code: 'missing-dead-letter', sink: sinkName('topic', source), text }
}

function deadLetteredLine({ sample }: LocatedStep, ofSource: readonly LocatedStep[]): string {
  const named = ofSource.filter(({ deadLetters, needsDeadLetter }) => deadLetters.length > 0 || needsDeadLetter)
  const samples = [...new Set(named.flatMap(step => step.sample ?? []))].sort((a, b) => a - b)
  return `deadLettered: ${sample === undefined ? '({ value }) => …' : `[${samples.join(', ')}]`}`
}

/** Names a step that is a dead letter without faults, and the line that declares that. */
export function deadLetterAdvice(step: LocatedStep, ofSource: readonly LocatedStep[]): string {
  const { id, record } = step
  const value = record?.value ? `: ${shortened(record.value, MAX_SHOWN_LENGTH)}` : ''
  return record === undefined
    ? `One is request ${id}. If that is intended, give such requests an entry of their own with \`checked: false\``
    : `One is record ${id}${value}. If that is intended, select such records in their feed with \`${deadLetteredLine(step, ofSource)}\``
}

const isUnnamedRefusal = ({ refusals = {} }: ResolvedService, step: ObservedStep): boolean =>
  step.request !== undefined &&
  step.checks === 'all' &&
  !(step.isAcknowledged || step.isVaried || step.isTooEarly) &&
  !refusals[step.source]?.includes(step.request.response?.status ?? 0)

/** Returns the line of the definition that names these statuses, beside those that it names already. */
export function refusalsLine({ refusals = {} }: ResolvedService, route: string, statuses: readonly number[]): string {
  const all = [...new Set([...(refusals[route] ?? []), ...statuses])].sort((a, b) => a - b)
  return `refusals: { '${route}': [${all.join(', ')}] }`
}

/** @param steps those of a run without faults */
export function refusedRequest(
  definition: ResolvedService,
  steps: readonly ObservedStep[],
): BaselineProblem | undefined {
  for (const [route, own] of bySource(steps)) {
    const refused = own.filter(step => isUnnamedRefusal(definition, step))
    if (refused.length === 0) continue
    const { id, response, error } = refused[0]!.request!
    const got = response
      ? shortened(`${response.status} ${shownBody(response)}`.replace(/\s+/g, ' ').trim(), MAX_SHOWN_LENGTH)
      : `no response (${error})`
    const statuses = refused.flatMap(({ request }) => request!.response?.status ?? [])
    const line = refusalsLine(definition, route, statuses)
    const advice = response ? `. If that is intended, add \`${line}\`` : ''
    const text = `${refused.length} of ${own.length} requests ${route} are not accepted. Request ${id} got ${got}${advice}`
    return { code: 'requests-failed', sink: route, text }
  }
  return undefined
}

/** Describes a request of the trial that the baseline lacks, and that is refused without faults too. */
export async function findUnnamedRefusal(
  definition: ResolvedService,
  references: TrialReferences,
): Promise<string | undefined> {
  const { trial, selection, runs } = references
  const isRefused = (step: ObservedStep): boolean =>
    step.request?.response !== undefined && isUnnamedRefusal(definition, step)
  // A step of an entity may be refused because a fault has hit an earlier one.
  const refused = trial.steps.filter(step => isRefused(step) && step.follows === undefined)
  if (refused.length === 0 || !hasDefinedInput(trial)) return undefined
  const known = new Map((await runs.baseline()).steps.map(step => [step.id, contentOf(step)]))
  const ids = new Set(refused.filter(step => known.get(step.id) !== contentOf(step)).map(({ id }) => id))
  if (ids.size === 0) return undefined
  const { steps } = await references.quick(commitOrder(selection.possible, trial.writes))
  const relevant = steps.filter(step => step.isAcknowledged || (ids.has(step.id) && isRefused(step)))
  return refusedRequest(definition, relevant)?.text
}

/** Conditions and variants change the input, so that the definition cannot name what is refused. */
export const hasDefinedInput = ({ hasConditions, steps }: RunObservation): boolean =>
  hasConditions !== true && !steps.some(({ isVaried }) => isVaried)

/** The changed columns of a seeded row count as their table. */
export const resultsOf = ({ results }: LocatedStep): readonly string[] =>
  [...results].map(([sink, [effect]]) => effect?.seeded?.sink ?? sink)

/**
 * Finds a sink that counts as a result only by default, but may hold refusals. No run can tell the two apart, because
 * a dead letter has the id of its input, as a result does.
 */
export function doubtfulResult(
  { writes, sinks: listed, isWithoutConfig, statedResults = [] }: ResolvedService,
  run: RunObservation,
  sinks: Sinks,
): BaselineProblem | undefined {
  const problem = (sink: string, text: string) => ({ code: 'sink-role-needed', sink, text }) as const
  if (isWithoutConfig) {
    const { sink } =
      run.writes.find(({ sink: written }) => {
        const { name } = parseSink(written)
        const isKnown = run.intermediate.has(written) || writes.some(topic => topic.name === name)
        return isTopic(written) && !isKnown && !isOwnTopic(name, run.groups ?? [])
      }) ?? {}
    if (sink === undefined) return undefined
    const flag = ['--writes', ...writes.map(({ name }) => name), parseSink(sink).name].join(' ')
    return problem(
      sink,
      `the service writes to ${sink}, which is not named as a result. If it is one, run with \`${flag}\`. ` +
        'If it holds dead letters, give `--feed` and a `--value` that the service accepts',
    )
  }
  const isDoubtful = (sink: string): boolean =>
    mayHoldRefusals(sink) && !statedResults.includes(sinks.of(sink).entry ?? sink)
  for (const [source, steps] of bySource(locateSteps(run, sinks))) {
    const results = [...new Set(steps.flatMap(resultsOf))]
    const hasOthers = run.writes.some(({ sink }) => sinks.of(sink).role === 'result' && !isDoubtful(sink))
    // The other results may be only an inbox or stored offsets, which a refused record changes too.
    const areAllRefused = steps.every(step => step.mayBeFiltered === true || resultsOf(step).some(isDoubtful))
    // A topic such as `payment.failed` is an ordinary result of some records, or of a service that reads such a topic.
    const isOnlyResult = (!hasOthers || areAllRefused) && !suggestsDeadLetters(source)
    const sink = results.filter(isDoubtful).find(one => isOnlyResult || namesDeadLetters(one))
    if (sink === undefined || steps.some(({ isVaried }) => isVaried)) continue
    const where = sink in listed ? 'its entry in `sinks`' : `'${sink}' in \`sinks\``
    return problem(
      sink,
      `the input of ${source} reaches ${sink}, which is named like dead letters. If it ` +
        `holds those, give ${where} \`role: 'dead-letter'\`. If it is a result, state \`role: 'result'\``,
    )
  }
  return undefined
}
