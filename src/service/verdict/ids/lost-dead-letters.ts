/**
 * Checks a run whose fault is aimed at the write of a dead letter for a broken record. A service may skip a broken
 * record. But if it keeps the record in the same run without faults, the fault must not lose it.
 */
import { withoutHost } from '../../../../workloads/injection/point-survey.ts'
import type { RunToCheck } from '../../../../workloads/contract.ts'
import { OutsideKey } from '../../../../workloads/outside.ts'
import { fitsPoint, basePointName } from '../../../config/injection-point.ts'
import type { ReferenceRuns } from '../../baseline/reference-runs.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { Sinks } from '../../definition/sinks.ts'
import { BROKEN_IDS } from '../../feeds/broken-records.ts'
import { SENT_WRITES } from '../../injection/sent-writes.ts'
import type { RunObservation } from '../../observation/observation.ts'
import type { ServiceFinding } from '../../service-finding.ts'
import { lostDeadLetter } from './record-findings.ts'

type Losses = readonly ServiceFinding<'never-handled'>[]

export const LOST_DEAD_LETTERS = new OutsideKey<Losses>('service-lost-dead-letters', () => [])

export async function lostDeadLetters(
  definition: ResolvedService,
  run: RunObservation,
  { facts, outside }: RunToCheck,
  references: ReferenceRuns,
): Promise<Losses> {
  const [broken, awaited = []] = [BROKEN_IDS.in(outside), facts.awaitedPoints]
  if (!definition.defaultCheck || broken.size === 0 || run.isStuck || references.withoutFaults === undefined) return []
  const sinks = new Sinks(definition)
  const usual = new Set((await references.baseline()).writes.map(({ sink }) => sink))
  const isForErrors = (sink: string): boolean => !usual.has(sink) && sinks.of(sink).role !== 'bookkeeping'
  const isAwaited = (point: string) =>
    awaited.some(one => fitsPoint(withoutHost(point), withoutHost(basePointName(one))))
  const hit = [...SENT_WRITES.in(outside)].flatMap(([point, sink]) =>
    isAwaited(point) && isForErrors(sink) && !sinks.of(sink).allowed.includes('never-handled') ? sink : [],
  )
  if (hit.length === 0) return []
  const expected = (await references.withoutFaults()).writes.filter(({ sink }) => hit.includes(sink))
  const kept = new Set(run.writes.flatMap(({ sink, ids }) => (isForErrors(sink) ? [...ids] : [])))
  return run.steps.flatMap(step => {
    const sink = expected.find(({ ids }) => ids.has(step.id))?.sink
    const wasRead = step.record !== undefined && step.deliveries.length > 0
    return sink !== undefined && wasRead && broken.has(step.id) && !kept.has(step.id) ? lostDeadLetter(step, sink) : []
  })
}
