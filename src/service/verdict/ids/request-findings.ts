/**
 * Builds the findings about HTTP requests that a service has lost or repeated. A request that got a 2xx must have its
 * side effects, as a record must. A refused request needs none. Nor does a request without a response, unless it has
 * written a row without its Kafka record, or the other way round.
 */
import type { ServiceFinding } from '../../service-finding.ts'
import type { UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import type { SentRequest } from '../../../../workloads/user/scripts/sent-request.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { CheckedStep, RepeatedEffect } from './check-ids.ts'
import type { CheckedRun } from './id-findings.ts'
import { SKIPPED_BY_NEW_GROUP, timesText, undeclaredTopics } from './record-findings.ts'
import { isStored } from '../../side-effects.ts'
import { shortened } from '../../../base/text/shortened.ts'

const MAX_SHOWN_LENGTH = 300

const hasOutputRecord = ({ reached }: CheckedStep): boolean => reached.some(isTopic)

/** Returns the finding for a request that lacks a result, or undefined if it needs none. */
export function lostRequest(step: CheckedStep, checkedRun: CheckedRun): UserFinding | undefined {
  const { source, missed, results, intermediate } = step
  // The request's record still waits for a stuck consumer, which is reported separately.
  if (checkedRun.run.isStuck && hasOutputRecord(step)) return undefined
  if (step.resetTo !== undefined) return skippedByNewGroup(step.request!, step.resetTo)
  const accepted = checkedRun.steps.filter(one => one.source === source && one.isAcknowledged)
  if (step.isAcknowledged) return notHandled(step, accepted, checkedRun)
  // The request's record may be input for another service. Then `missed` only has the results of that service.
  const isHalfWritten = hasOutputRecord(step)
    ? missed.some(isStored)
    : missed.some(isTopic) || (accepted.length > 0 && accepted.every(hasOutputRecord))
  return isHalfWritten && results.size + intermediate.size > 0 ? halfWritten(step) : undefined
}

const evidenceOf = ({ id, route, body, host, response }: SentRequest) => ({
  id,
  request: route,
  value: shortened(body, MAX_SHOWN_LENGTH),
  host,
  status: response?.status ?? null,
})

/** Reports a request that got a 2xx, but lacks some or all of its results. */
function notHandled(
  step: CheckedStep,
  accepted: readonly CheckedStep[],
  { definition, run }: CheckedRun,
): ServiceFinding<'never-handled'> {
  const { reached, missed, hasResult: isPartial } = step
  const { id, route, response } = step.request!
  const undeclared = undeclaredTopics(run)
  const start = `Request ${id} (${route}) got ${response!.status}, but`
  const where = reached.length === 0 ? '' : `in ${reached.join(', ')}, but `
  const withEffects = accepted.filter(one => one.reached.length > 0)
  const usualSinks = [...new Set(withEffects.flatMap(one => one.reached))].slice(0, 4).join(', ')
  const comparison = ` ${withEffects.length} of ${accepted.length} accepted requests had a side effect (${usualSinks}).`
  // The trial need not read the topics between programs.
  const isForwarded = definition.services !== undefined && run.writes.some(one => isTopic(one.sink) && one.ids.has(id))
  const inKafka = hasOutputRecord(step) || isForwarded ? ' Its record is in Kafka.' : ''
  const unread =
    undeclared.length === 0 || isForwarded ? '' : ` The trial does not read ${undeclared.join(', ')}: see \`writes\`.`
  return {
    anomaly: 'never-handled',
    title: isPartial
      ? `${start} was handled only in part: it is ${where}not in ${missed.join(' or ')}.`
      : reached.length === 0
        ? `${start} was never handled: no row, output record or successful HTTP call contains its id.`
        : `${start} was never handled: it only got as far as ${reached.join(', ')}.`,
    because: `Its caller will not send it again.${withEffects.length === 0 ? '' : comparison}${inKafka}${unread}`,
    evidence: { ...evidenceOf(step.request!), reached, ...(isPartial && { missed }) },
  }
}

/** Reports a dual write: a request without a response has written a row or a record, but not both. */
function halfWritten({ id, source: route, request, reached, missed }: CheckedStep): ServiceFinding<'never-handled'> {
  return {
    anomaly: 'never-handled',
    title:
      `Request ${id} (${route}) got no response, and was handled only in part: it is in ${reached.join(', ')}, but ` +
      `not in ${missed.join(' or ')}.`,
    because: 'A request without a response must have all of its side effects or none.',
    evidence: { ...evidenceOf(request!), reached, missed },
  }
}

export function repeatedRequest(
  step: CheckedStep,
  { sink, effects, expected }: RepeatedEffect,
): ServiceFinding<'handled-twice'> {
  const { repeatedBy } = step
  const request = step.request!
  const sent = repeatedBy === undefined ? 'once, but' : 'twice, and'
  return {
    anomaly: 'handled-twice',
    title: `Request ${request.id} (${request.route}) was sent ${sent} ${sink} has it ${effects.length} times.`,
    because: `The request must take effect only ${timesText(expected)} there.`,
    evidence: {
      ...evidenceOf(request),
      ...(repeatedBy && { repeatedBy }),
      place: sink,
      copies: effects.map(({ name, text }) => name ?? text),
    },
  }
}

function skippedByNewGroup(request: SentRequest, resetTo: number): ServiceFinding<'skipped-by-new-group'> {
  return {
    anomaly: SKIPPED_BY_NEW_GROUP,
    title: `The record of request ${request.id} was skipped: the group had no committed offset and started after it.`,
    because: `Kafka had stored the record, but the group began to read its partition at offset ${resetTo}.`,
    evidence: evidenceOf(request),
  }
}
