/**
 * Fills the feeds that a service loads at its start and then leaves, before any process starts. Otherwise a process
 * that is restarted would load other records than the first one, and than the process of a reference run.
 */
import { RecordedProducer } from '../../../../workloads/clients/recorded-producer.ts'
import { all, type Task } from '../../../base/task.ts'
import { msToUs } from '../../../base/time.ts'
import { isSingleSend } from '../../../config/input.ts'
import type { ClientSpec, PlanOperation } from '../../../config/workload.ts'
import type { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import type { HostContext } from '../service-state.ts'

export const FILLER_HOST = 'client-filler'
const LOOK_US = msToUs(5)

const isLoaded = (feeds: readonly string[], operation: PlanOperation): boolean =>
  isSingleSend(operation) && feeds.includes(operation.topic)

/** Returns the context of a client that leaves the records of these feeds to `awaitLoadedFeeds`. */
export function withoutLoadedFeeds(context: HostContext, feeds: readonly string[]): HostContext {
  if (feeds.length === 0) return context
  const others = (operations: readonly PlanOperation[]) => operations.filter(one => !isLoaded(feeds, one))
  return { ...context, operations: others(context.operations), allOperations: others(context.allOperations) }
}

/** Each process of the service waits here. The first one starts the producer, which no fault aims at. */
export function* awaitLoadedFeeds(context: HostContext, feeds: readonly string[], input: TrialFeeds): Task<void> {
  const { runState, spec } = context
  // Each run must have the same records from the start, so none is aborted or repeated later.
  const sends = context.allOperations
    .filter(isSingleSend)
    .filter(send => isLoaded(feeds, send) && send.isAborted !== true)
    .map(({ repeatsAfterUs: _repeat, isInAddedPartition: _added, ...send }) => send)
  if (sends.length === 0) return
  if (runState.fillingPhase === undefined) {
    runState.fillingPhase = 'filling'
    const config = { bootstrapServers: spec.config.bootstrapServers ?? [] }
    const filler: ClientSpec = { host: FILLER_HOST, kind: 'producer', config }
    context.addClient!(FILLER_HOST, function* (env, recorder) {
      const producer = new RecordedProducer({ ...context, env, recorder, spec: filler }, input.payload)
      if (env.isTraced) input.observeSends(env, sends)
      yield* all(sends.map(send => producer.send(send)))
      runState.fillingPhase = 'filled'
      yield* producer.close()
    })
  }
  while (runState.fillingPhase !== 'filled') yield* context.env.sleep(LOOK_US).wait()
}
