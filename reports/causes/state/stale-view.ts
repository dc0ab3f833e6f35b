/** Detects an instance that responded to an API call from a local view that lagged behind the log. */
import { causeOf } from '../../../checkers/catalogue/mistakes.ts'
import type { CallEvidence } from '../../../checkers/evidence/of-services.ts'
import { readableEndAt, positionsAt, responseTo } from '../../story/service/api-calls.ts'
import type { ServiceRun } from '../../story/service/service-run.ts'
import type { FoundCause } from '../detector.ts'
import { claim } from '../proofs.ts'

export function staleView({ impossible, against }: CallEvidence, run: ServiceRun): readonly FoundCause[] {
  const response = responseTo(impossible.id, run)
  const earlier = against
    .flatMap(({ id }) => responseTo(id, run) ?? [])
    .filter(one => one.index < (response?.index ?? 0))
  if (response === undefined || earlier.length === 0) return []
  const time = Math.max(...earlier.map(({ event }) => event.time))
  const lag = positionsAt(response, run).find(
    ({ partition, position, wouldContinue }) =>
      wouldContinue && position < readableEndAt(partition, time, run.timeline),
  )
  if (lag === undefined) return []
  const { partition, position } = lag
  const text =
    `${run.nameOf(response.event.host)} responded before it had fetched offset ${position} of ${partition}, which ` +
    'was in the log when an earlier call returned.'
  const evidence = { id: impossible.id, partition, offset: position }
  return [
    claim(
      causeOf('stale-view', text, evidence, response.event),
      response,
      earlier.find(({ event }) => event.time === time),
    ),
  ]
}
