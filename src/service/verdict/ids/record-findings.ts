/** Builds the findings, with their titles and evidence, about input records that a service has lost or repeated. */
import { ON_PURPOSE, type ServiceFinding } from '../../service-finding.ts'
import { partitionName } from '../../../base/names/partition-name.ts'
import { parseSink } from '../../../base/names/sink-name.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { LoggedInput, ObservedStep, RunObservation } from '../observation/observation.ts'
import type { CheckedStep, RepeatedEffect } from './check-ids.ts'
import type { CheckedRun } from './id-findings.ts'
import { invariant } from '../../../base/assert.ts'

const MAX_LISTED = 4
/** Names the anomaly for a record that lay before the offset at which a group without a committed offset started. */
export const SKIPPED_BY_NEW_GROUP = 'skipped-by-new-group'

const describeRecord = ({ topic, partition, offset }: LoggedInput): string =>
  `${partitionName(topic, partition)} at offset ${offset}`

const partitionAndOffset = ({ topic, partition, offset }: LoggedInput) => ({ topic, partition, offset })

/** Returns the parts of a finding that identify the step's record, with further evidence. */
function evidenceAndRecords<More extends object>({ id, record }: ObservedStep, more: More) {
  invariant(record !== undefined, 'a finding about a record needs a record that is in the log')
  return { evidence: { id, record: describeRecord(record), ...record, ...more }, records: [partitionAndOffset(record)] }
}

/** Returns a sentence such as `2 of 3 records had a side effect (table bills), but this one had none.` */
export function othersHandledText(steps: readonly CheckedStep[]): string {
  const records = steps.filter(({ record }) => record !== undefined)
  const handled = records.filter(({ results }) => results.size > 0)
  const reached = [...new Set(handled.flatMap(({ results }) => [...results.keys()]))]
  const sinks = reached.length === 0 ? '' : ` (${listed(reached)})`
  // The baseline has side effects, so a run without any only shows that shrinking has removed the other records.
  if (handled.length === 0) return ''
  return `${handled.length} of ${records.length} records had a side effect${sinks}, but this one had none.`
}

/**
 * Reports a record that lacks some or all of its results.
 * @param handled the sentence from `othersHandledText`
 */
export function lostRecord(
  step: CheckedStep,
  { run, baseline, isFaultFree }: CheckedRun,
  handled: string,
): ServiceFinding<'never-handled' | 'skipped-by-new-group'> {
  const { id, source, record, hasResult, intermediate } = step
  if (step.resetTo !== undefined) return skippedRecord(step)
  if (hasResult) return partlyHandledRecord(step)
  return {
    anomaly: 'never-handled',
    title:
      `Record ${id} of topic ${source} was never handled: ` +
      (intermediate.size > 0
        ? `it only got as far as ${listed([...intermediate.keys()])}.`
        : 'no row, output record or successful HTTP call contains its id.'),
    because: [
      `The record is in ${describeRecord(record!)}, so it should have ${step.needsDeadLetter ? 'a dead letter' : 'a result'}.`,
      handled,
      undeclaredNote(run).trim(),
      isFaultFree && !(source in baseline.usedBy) && ON_PURPOSE,
    ]
      .filter(Boolean)
      .join(' '),
    ...evidenceAndRecords(step, {}),
  }
}

export function overtakingRecord(step: ObservedStep, earlier: ObservedStep): ServiceFinding<'never-handled'> {
  return {
    anomaly: 'never-handled',
    title:
      `Record ${step.id} of topic ${step.source} lost its result by overtaking ` +
      `record ${earlier.id} of topic ${earlier.source}.`,
    because: 'Without faults, it has that result only if the earlier step of its entity is handled first.',
    ...evidenceAndRecords(step, { overtaken: { id: earlier.id, ...partitionAndOffset(earlier.record!) } }),
  }
}

/** Reports a malformed record that the service dead-letters without faults, but has lost in this trial. */
export function lostDeadLetter(step: ObservedStep, sink: string): ServiceFinding<'never-handled'> {
  return {
    anomaly: 'never-handled',
    title: `The broken record ${step.id} of topic ${step.source} was lost on its way to ${sink}.`,
    because: `The record is in ${describeRecord(step.record!)}. ` + `Without faults, the service keeps it in ${sink}.`,
    ...evidenceAndRecords(step, { reached: [], missed: [sink] }),
  }
}

export function skippedRecord(step: ObservedStep): ServiceFinding<'skipped-by-new-group'> {
  const { id, source, record, resetTo } = step
  return {
    anomaly: SKIPPED_BY_NEW_GROUP,
    title: `Record ${id} of topic ${source} was skipped: the group had no committed offset and started after it.`,
    because:
      `It is ${describeRecord(record!)}. ` +
      `The group had no valid offset for ${partitionName(source, record!.partition)}, ` +
      `so the service began at offset ${resetTo}.`,
    ...evidenceAndRecords(step, { beganAt: resetTo! }),
  }
}

function partlyHandledRecord(step: CheckedStep): ServiceFinding<'never-handled'> {
  const { id, source, kind, record, results, missed } = step
  const reached = [...results.keys()]
  const sinkWithTooFew = missed.find(sink => results.has(sink))
  const whatIsMissing =
    sinkWithTooFew === undefined
      ? `it is ${reached.length === 0 ? '' : `in ${listed(reached)}, but `}not in ${listed(missed, ' or ')}`
      : `${sinkWithTooFew} has it ${timesText(results.get(sinkWithTooFew)!.length)}, ` +
        `not ${timesText(step.times[sinkWithTooFew]!)}`
  return {
    anomaly: 'never-handled',
    title: `Record ${id} of topic ${source} was handled only in part: ${whatIsMissing}.`,
    because:
      `The record is in ${describeRecord(record!)}. In the baseline run, every ` +
      `${kind === undefined ? `record of ${source}` : 'such step'} with a result reaches ` +
      `${missed.length === 1 ? missed[0] : 'these sinks, or one of them if they exclude each other'}.`,
    ...evidenceAndRecords(step, { reached, missed }),
  }
}

export function repeatedRecord(
  { id, record, repeatedBy }: CheckedStep,
  { sink, effects, expected }: RepeatedEffect,
): ServiceFinding<'handled-twice'> {
  const { length } = effects
  const where =
    record === undefined ? { record: null } : { record: describeRecord(record), ...partitionAndOffset(record) }
  const copies = effects.map(({ name, text }) => name ?? text)
  const subject = record === undefined ? 'It' : `It is the record in ${describeRecord(record)}, and`
  return {
    anomaly: 'handled-twice',
    title: `Record ${id} was handled ${timesText(Math.ceil(length / expected))}: ${sink} has it ${timesText(length)}.`,
    because: `${subject} must be there only ${timesText(expected)}.`,
    evidence: { id, ...where, place: sink, ...(repeatedBy && { repeatedBy }), copies },
    records: record ? [partitionAndOffset(record)] : [],
  }
}

/**
 * Reports the result of a record that is not in the log. Kafka may lose a record that it has not acknowledged, but no
 * consumer may then have received it.
 */
export function handledUncommitted({ id, results, isAborted }: CheckedStep): ServiceFinding<'handled-uncommitted'> {
  const sinks = [...results.keys()]
  return {
    anomaly: 'handled-uncommitted',
    title: `Record ${id} was handled, but ${isAborted ? 'its transaction was aborted' : 'it is in no topic'}.`,
    because:
      `${listed(sinks)} ${sinks.length === 1 ? 'has' : 'have'} its id, so the service got a record that was never ` +
      'committed.',
    evidence: { id, places: sinks },
  }
}

/** Returns the topics that the service has written, but that the definition does not name and no service reads. */
export const undeclaredTopics = ({ undeclared, intermediate }: RunObservation): readonly string[] =>
  undeclared.filter(sink => isTopic(sink) && !intermediate.has(sink)).map(sink => parseSink(sink).name)

/** Returns a hint about unchecked topics whose records might be results. It is empty or ends with a space. */
export function undeclaredNote(run: RunObservation): string {
  const topics = undeclaredTopics(run)
  return topics.length === 0
    ? ''
    : `The services also wrote to ${listed(topics)}, which the trial does not check. A final result belongs in ` +
        '`writes` or `sinks`; a topic that a service should read does not, because that would hide its unread records. '
}

export const timesText = (count: number): string => ['once', 'twice'][count - 1] ?? `${count} times`

function listed(names: readonly string[], separator = ', '): string {
  const named = names.slice(0, MAX_LISTED).join(separator)
  return names.length > MAX_LISTED ? `${named} and ${names.length - MAX_LISTED} more` : named
}
