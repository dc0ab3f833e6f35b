/**
 * Adds the HTTP requests of a service's definition to a generated plan, with the client (the caller) that sends them.
 */
import fc, { type Arbitrary } from 'fast-check'
import type { OperationDraft, WorkloadDraft, WorkloadShape } from '../../../config/workload.ts'
import { consumerSpec, inTimeOrder, operationCount } from '../../../../workloads/draft-parts.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { CALLER_HOST } from './sent-requests.ts'
import { routeNames } from './http-messages.ts'

export function withRequests(
  drafts: Arbitrary<WorkloadDraft>,
  { name, requests = [], inputCounts }: ResolvedService,
  shape: WorkloadShape,
): Arbitrary<WorkloadDraft> {
  if (requests.length === 0) return drafts
  const names = routeNames(requests)
  const times = fc.array(
    fc.integer({ min: 0, max: shape.chaosUs }),
    operationCount(shape, { closeUp: inputCounts.requests, full: inputCounts.requests }),
  )
  return fc.tuple(drafts, times).map(([draft, drawn]) => {
    const sent = drawn.map((at, index): OperationDraft => {
      return { at, client: CALLER_HOST, f: 'request', route: names[index % names.length]! }
    })
    const programs = requests.map(({ service = name }) => service)
    return {
      ...draft,
      clients: [...draft.clients, consumerSpec(shape, CALLER_HOST)],
      operations: inTimeOrder([...draft.operations, ...sent]),
      called: draft.operations.flatMap(one => (one.f === 'run' && programs.includes(one.script) ? one.client : [])),
    }
  })
}
