/**
 * Builds the diagnosis of `trial doctor` from a run of a service without faults: which stages the service has passed,
 * what has stopped it, and what is likely to help.
 */
import { listed } from '../../base/text/words.ts'
import type { Observed } from '../draft.ts'
import { hasSideEffects, workingTopics } from '../progress.ts'
import { failedStage, inputsOf, passedStages, type Stage } from '../stages.ts'
import { PLACEHOLDER_TOPIC } from '../try-draft.ts'
import { masked, maskedSentences } from '../../base/secrets/secrets.ts'
import { type Advice, adviceFor, isUnset, refusedAddresses, setupAdvice } from './advice.ts'
import { type Examination, examine } from './examine.ts'
import { type Proposals, proposalsFor } from './propose.ts'
import type { SurveyOptions } from '../../campaign/subjects/process/run-survey.ts'
import type { ServiceWorkload } from '../../../workloads/kinds.ts'
import { emptyTables, errorsOfEveryRecord } from './remarks.ts'
import { checkoutOf, variablesOf } from './variables.ts'
import { errorLines, processInQuestion } from './whole-error.ts'
import { refusedText } from '../../service/refused-connections.ts'
import type { ServiceDefinition } from '../../service/definition/definition.ts'

/** What `trial doctor` reports about one service. Secrets in its texts are masked. */
export interface Diagnosis {
  readonly service: string
  readonly verdict: Examination['verdict']
  /** The stages that apply to this service. A stage that it works without, such as committing, is `skipped`. */
  readonly stages: readonly { readonly stage: Stage; readonly state: 'passed' | 'failed' | 'skipped' | 'not reached' }[]
  /** Why the verdict is not valid. */
  readonly reason?: string | undefined
  /** The file and line at which a simulated service does not yield to the event loop. */
  readonly loopsAt?: string
  /** The error output of the service, its database or its setup. */
  readonly error: readonly string[]
  readonly advice: readonly Advice[]
  /** Variables that the service reads without a default, or that an example of `.env` documents. */
  readonly unset: readonly string[]
  /** Variables for which the service fell back to a default, if it has not connected or subscribed. */
  readonly defaulted: readonly string[]
  readonly readWhileEmpty: readonly string[]
  readonly neverWritten: readonly string[]
  readonly errorsOfEveryRecord: readonly string[]
  /** The lines that `trial init` would write or propose, and that the definition lacks. */
  readonly proposals?: Proposals
}

export interface Diagnosed {
  readonly diagnosis: Diagnosis
  readonly log: string
  readonly warnings?: readonly string[] | undefined
}

export const diagnosed = (name: string, examination: Examination): Diagnosed => ({
  diagnosis: diagnose(name, examination),
  log: logOf(examination.observed),
  warnings: examination.observed.process?.warnings,
})

/** Examines a service, and then again with the lines that it proposes. */
export async function diagnosedWithProposals(workload: ServiceWorkload, options: SurveyOptions): Promise<Diagnosed> {
  const first = await examine(workload, options)
  // The next run closes the database of this one, which the diagnosis reads.
  const { diagnosis, ...rest } = diagnosed(workload.name, first)
  if (options.signal?.aborted === true) return { diagnosis, ...rest }
  const found = await proposalsFor(workload, first, changed => examine(changed, options))
  if (found.lines.length === 0) return { diagnosis, ...rest }
  const lines = found.lines.map(one => ({ ...one, line: maskedCode(one.line), saw: maskedSentences(one.saw) }))
  // Guesses are of no use if the lines are known to suffice.
  const isSettled = found.verdict === 'valid'
  const hasTopics = lines.some(({ hides }) => hides === undefined)
  const advice = diagnosis.advice.filter(({ field }) => !isSettled && !(hasTopics && field === 'writes'))
  return { diagnosis: { ...diagnosis, advice, proposals: { ...found, lines } }, ...rest }
}

/** Only string literals are masked, so the names of fields stay readable even if a `.env` has one as a value. */
const maskedCode = (code: string): string => code.replace(/(['`]).*?\1/g, masked)

const MAX_DATABASE_ERRORS = 3

export function diagnose(name: string, { observed, verdict, reason }: Examination): Diagnosis {
  const { service } = observed
  const repeated = errorsOfEveryRecord(observed)
  // Some writes of the service may succeed while others fail.
  const hasErrors = repeated.length + observed.failedStatements.length > 0
  const stage = verdict === 'unknown' ? (failedStage(observed) ?? (hasErrors ? 'wrote' : undefined)) : undefined
  const error = verdict === 'unknown' ? errorOf(observed) : []
  const checkout = checkoutOf(service?.folder ?? '.')
  const variables = observed.refusal === undefined || observed.refusal.output ? variablesOf(observed, checkout) : []
  const { readWhileEmpty, neverWritten } = emptyTables(observed)
  const symptoms = service && {
    observed: { ...observed, service },
    checkout,
    stage,
    error: error.join('\n'),
    variables,
    readWhileEmpty,
  }
  const ofEmpty = `Work that depends on rows in ${listed(readWhileEmpty)} is not tested.`
  const advice =
    symptoms === undefined
      ? []
      : verdict === 'unknown'
        ? adviceFor(symptoms)
        : readWhileEmpty.length > 0
          ? [setupAdvice(ofEmpty, 'fills', readWhileEmpty, symptoms)]
          : []
  // A program whose consumer is switched off may also end at once, and so fail at its start.
  const isIdle = stage === 'started' || stage === 'connected' || stage === 'subscribed'
  const defaulted = isIdle ? variables.filter(one => one.value === undefined && one.fallback !== undefined) : []
  const stages = [...passedStages(observed)]
  const failed = verdict === 'invalid' ? 'wrote' : stage
  const failedAt = failed === undefined ? Infinity : stages.findIndex(([one]) => one === failed)
  return {
    service: name,
    verdict,
    stages: stages.map(([one, isPassed], at) => ({
      stage: one,
      state: at > failedAt ? 'not reached' : at === failedAt ? 'failed' : isPassed ? 'passed' : 'skipped',
    })),
    reason: verdict === 'valid' ? undefined : maskedSentences(whyNotValid(verdict, stage, observed, reason)),
    error,
    advice: advice.map(one => forDefinition(one, service!.definition)),
    unset: variables.filter(isUnset).map(one => one.name),
    defaulted: defaulted.map(one => one.name),
    readWhileEmpty,
    neverWritten,
    errorsOfEveryRecord: masked(repeated),
  }
}

/**
 * Fits the advice to the definition. If that already has the field, only the entry to add is given, because a second
 * field of the same name would silently replace the first.
 */
function forDefinition({ field, text, line, flag }: Advice, definition: ServiceDefinition): Advice {
  const [, name = '', entry] = /^(\w+): [[{] ?(.*?) ?[\]}],$/.exec(line ?? '') ?? []
  const exists = name !== 'command' && Object.keys(Reflect.get(definition, name) ?? {}).length > 0
  const shown = line && maskedCode(exists ? `${entry},` : line)
  return { field, text: maskedSentences(text), line: shown, ...(exists && { into: name }), flag: flag && masked(flag) }
}

function errorOf({ refusal, processes, failedStatements }: Observed): readonly string[] {
  const process =
    refusal === undefined ? processInQuestion(processes) : { output: [...(refusal.output ?? [])], end: '' }
  const lines = process === undefined ? [] : errorLines(process)
  // The database's errors are listed too, because a service may swallow them.
  const refused = [...new Set(failedStatements.map(({ fields }) => masked(fields.get('M') ?? '')))]
    .filter(message => !lines.some(line => line.includes(message)))
    .slice(0, MAX_DATABASE_ERRORS)
  return [...lines, ...refused.map(message => `(the database refused a statement: ${message})`)]
}

/** A diagnosis has the name of the first program, so with several programs it must say which one has ended. */
function whoEnded({ service, processes }: Observed): string {
  const { host = '' } = processInQuestion(processes) ?? {}
  const { definition, hosts = {} } = service ?? {}
  const program = hosts[host]?.program
  return program === undefined || Object.keys(definition?.services ?? {}).length === 0 ? 'it' : `the program ${program}`
}

/** The check may blame the input for what a refused connection has caused, so its reason then gives way. */
function whyNotValid(verdict: Diagnosis['verdict'], stage: Stage | undefined, observed: Observed, reason?: string) {
  const refused = refusedAddresses(observed)
  if (refused.length === 0) return whyFailed(stage, observed, reason)
  const isOfCheck = verdict === 'invalid' || stage === undefined
  const why = whyFailed(stage, observed, isOfCheck ? reason : undefined)
  return why.includes(refusedText(refused)) ? why : `${why.replace(/\.$/, '')}; ${refusedText(refused)}`
}

/** @param reason the check's reason; the service's last output at its end is cut off, because `error` says more */
function whyFailed(stage: Stage | undefined, observed: Observed, reason = ''): string {
  const { refusal, ends, topics } = observed
  const inputs = inputsOf(observed)
  const ofCheck = reason.replace(/ At the end, .*/s, '')
  const [end] = ends.map(text => text.split(/, |\n/)[0])
  switch (stage) {
    case 'set up':
      return [refusal!.message, ...(refusal!.output === undefined ? [refusal!.hint ?? []] : [])].flat().join(': ')
    case 'started':
      return end === undefined ? 'it never listened for HTTP' : `${whoEnded(observed)} ended with ${end}`
    case 'connected':
      return 'it did not connect to Kafka'
    case 'subscribed':
      if (inputs.topics.includes(PLACEHOLDER_TOPIC)) {
        const read = listed([...topics.reads]) || 'no topic'
        return `it subscribed to ${read}, and \`feeds\` still has the placeholder ${PLACEHOLDER_TOPIC}`
      }
      return `it did not subscribe to ${listed(inputs.topics.filter(topic => !topics.reads.has(topic))) || 'any topic'}`
    case 'fetched':
      return `it fetched no record of ${listed(inputs.topics)}`
    case 'wrote': {
      const idle = [...inputs.topics, ...inputs.routes].filter(one => !workingTopics(observed).includes(one))
      const sent = observed.records.filter(({ topic }) => idle.includes(topic))
      const done = sent.filter(hasSideEffects).length
      const own =
        idle.length === 0
          ? 'its statements fail'
          : done > 0
            ? `only ${done} of ${sent.length} inputs of ${listed(idle)} left a row, record or call with their ids`
            : `the input of ${listed(idle)} left no row, record or call with its ids`
      const crash = end === undefined ? '' : `, and ${whoEnded(observed)} ended with ${end}`
      // The check knows better if the service wrote something else, such as dead letters.
      return (observed.written.length > 0 || idle.length === 0) && ofCheck !== '' && end === undefined
        ? ofCheck
        : own + crash
    }
    case 'committed':
      return ofCheck || 'it committed no offset'
    default:
      return ofCheck || 'its input had no side effect that a trial can check'
  }
}

/** Returns all output of the service and its setup, with secrets masked. */
export function logOf({ processes, refusal, service }: Observed): string {
  const parts = processes.map(({ host, output, end }) => [`== ${host}`, ...output, ...(end ? [`== ${end}`] : [])])
  return masked([...(refusal?.output ?? service?.setup?.output ?? []), ...parts.flat(), ''].join('\n'))
}
