/** Adds the caller and its requests to the draft of a service's plan. */
import fc, { type Arbitrary } from 'fast-check'
import type { OperationDraft, WorkloadDraft, WorkloadShape } from '../../config/workload.ts'
import { consumerSpec, inTimeOrder, operationCount } from '../../../workloads/draft-parts.ts'
import type { ServiceDefinition } from '../definition/definition.ts'
import { CALLER_HOST } from './sent-requests.ts'
import { routeNames } from './http-messages.ts'

const COUNT = [20, 60] as const
/** Beside records, so that a trial does not take twice as long. */
const COUNT_BESIDE_FEEDS = [10, 30] as const

export function withRequests(
  drafts: Arbitrary<WorkloadDraft>,
  { name, requests = [], feeds, records = feeds.length > 0 ? COUNT_BESIDE_FEEDS : COUNT }: ServiceDefinition,
  shape: WorkloadShape,
): Arbitrary<WorkloadDraft> {
  if (requests.length === 0) return drafts
  const names = routeNames(requests)
  const times = fc.array(
    fc.integer({ min: 0, max: shape.chaosUs }),
    operationCount(shape, { closeUp: records, full: records }),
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
