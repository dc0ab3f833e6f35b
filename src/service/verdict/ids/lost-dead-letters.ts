/**
 * Finds dead letters that a fault has lost. It applies to a run whose fault is aimed at the write of a dead letter for
 * a broken (malformed) input record. A service may skip such a record. But if it dead-letters the record in the same
 * run without faults, the fault must not make it lose the record.
 */
import { withoutHost } from '../../../../workloads/injection/point-survey.ts'
import { fitsPoint, basePointName } from '../../../config/injection-point.ts'
import type { ReferenceRuns } from '../baseline/reference-runs.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import type { RunObservation } from '../observation/observation.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { lostDeadLetter } from './record-findings.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

type Losses = readonly ServiceFinding<'never-handled'>[]

export async function lostDeadLetters(
  definition: ResolvedService,
  run: RunObservation,
  { facts, input, writePoints }: ServiceRecord,
  references: ReferenceRuns,
): Promise<Losses> {
  const brokenIds = input.broken
  const targetedPoints = facts.awaitedPoints ?? []
  if (!definition.defaultCheck || brokenIds.size === 0 || run.isStuck || references.withoutFaults === undefined)
    return []
  const sinks = new Sinks(definition)
  const baselineSinks = new Set((await references.baseline()).writes.map(({ sink }) => sink))
  const isDeadLetterSink = (sink: string): boolean => !baselineSinks.has(sink) && sinks.of(sink).role !== 'bookkeeping'
  const isTargeted = (point: string) =>
    targetedPoints.some(one => fitsPoint(withoutHost(point), withoutHost(basePointName(one))))
  const targetedSinks = writePoints.flatMap(({ point, sink }) =>
    isTargeted(point) && isDeadLetterSink(sink) && !sinks.of(sink).allowed.includes('never-handled') ? sink : [],
  )
  if (targetedSinks.length === 0) return []
  const expected = (await references.withoutFaults()).writes.filter(({ sink }) => targetedSinks.includes(sink))
  const deadLettered = new Set(run.writes.flatMap(({ sink, ids }) => (isDeadLetterSink(sink) ? [...ids] : [])))
  return run.steps.flatMap(step => {
    const sink = expected.find(({ ids }) => ids.has(step.id))?.sink
    const wasRead = step.record !== undefined && step.deliveries.length > 0
    return sink !== undefined && wasRead && brokenIds.has(step.id) && !deadLettered.has(step.id)
      ? lostDeadLetter(step, sink)
      : []
  })
}
