/**
 * Runs the caller, a client of the trial. It sends the plan's HTTP requests, the steps of its `entities` (sequences of
 * records and requests about one thing, such as an order), and the calls that test the service's API.
 *
 * With real processes, the input is sent in experiments, each of which tests one or two faults. Only then does the
 * context have `isAsked`, which waits until the experiment runner wants an input sent (true) or skips it (false).
 */
import { all, type Future, spawned, type Task } from '../../../base/task.ts'
import { inputGroups, type InputOperation, isEntityStep } from '../../../config/input.ts'
import { waitUntil } from '../../../../workloads/clients/client-script.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { SeededDefinition } from '../../definition/feeds/seeds.ts'
import type { TrialFeeds } from '../../definition/feeds/trial-feeds.ts'
import type { Outcome } from '../requests/exchange.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { sendSerially } from './send-serially.ts'
import { StepSender } from './step-sender.ts'
import { isCall } from '../api/service-api.ts'
import type { HostContext } from '../service-state.ts'

export function* runCaller(
  context: HostContext,
  definition: ResolvedService & SeededDefinition,
  feeds: TrialFeeds,
): Task<void> {
  const { env, operations, runState, isAsked } = context
  // This is set in a reference run, which has no faults and sends one input at a time for comparison with a trial.
  const serial = runState.given.serialInput
  if (serial !== undefined) return yield* sendSerially(context, definition, feeds, serial)
  const sender = new StepSender(context, definition, feeds)
  const entities = operations.some(isEntityStep) ? startEntities(context, sender) : undefined
  const calls = sender.api && spawned(env, 'callers', sender.api.run())
  const open: Future<Outcome>[] = []
  const lastSteps = new Map<number, Future<void>>()
  function* sendAfter(earlier: Future<void> | undefined, step: InputOperation): Task<void> {
    if (earlier !== undefined) yield* earlier.wait()
    yield* sender.send(step)
  }
  const begin = env.now()
  for (const operation of operations) {
    if (operation.f !== 'request' || isEntityStep(operation) || isCall(definition, operation)) continue
    if (isAsked !== undefined && !(yield* isAsked(operation.id))) continue
    yield* waitUntil(env, begin, operation.at)
    const entity = definition.orderedEntityOf?.(operation.route, FIRST_ID + operation.id)
    if (entity !== undefined) {
      lastSteps.set(entity, spawned(env, 'entity', sendAfter(lastSteps.get(entity), operation)))
      continue
    }
    const outcome = yield* sender.startRequest(operation)
    if (outcome !== undefined) open.push(outcome)
  }
  yield* all(open)
  for (const last of lastSteps.values()) yield* last.wait()
  if (entities !== undefined) yield* entities.wait()
  if (calls !== undefined) yield* calls.wait()
}

/**
 * Starts one task for each entity. Each step is sent after Kafka has acknowledged, or the service has accepted, the
 * previous step. If a step fails, the entity's later steps are not sent, because they may rely on the failed one.
 * @returns a future that completes when the tasks of all entities have ended
 */
function startEntities({ env, operations, allOperations, isAsked }: HostContext, sender: StepSender): Future<void> {
  // A restarted caller does not know the progress of the entities that it began earlier, so it skips them.
  const firstSteps = new Set(inputGroups(allOperations).map(([first]) => first!.id))
  const entities = inputGroups(operations.filter(isEntityStep)).filter(([first]) => firstSteps.has(first!.id))
  const startedAt = env.now()
  function* sendAll(steps: readonly InputOperation[]): Task<void> {
    if (isAsked !== undefined && !(yield* isAsked(steps[0]!.id))) return
    // With real processes, the times of steps count from the start of their experiment.
    const begin = isAsked === undefined ? startedAt : env.now()
    for (const operation of steps) {
      // The runner may hold a step back until the service has handled the previous one.
      if (isAsked !== undefined) yield* isAsked(operation.id)
      yield* waitUntil(env, begin, operation.at)
      if (!(yield* sender.send(operation))) return
    }
  }
  function* closeAfter(running: readonly Future<void>[]): Task<void> {
    yield* all(running)
    yield* sender.close()
  }
  const start = (task: Task<void>): Future<void> => spawned(env, 'entity', task)
  return start(closeAfter(entities.map(steps => start(sendAll(steps)))))
}
