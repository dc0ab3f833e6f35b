/**
 * The workload of a service with a `command`, which runs as real processes. Such a run consists of experiments, each of
 * which sends some records and injects one or two faults. This file wraps the usual workload of a service, so that the
 * experiment runner decides when records are sent and when the processes stop. If the definition omits its feeds (input
 * topics), they are learned from the run.
 */
import type { ClientContext, PlanFacts } from '../../../../workloads/contract.ts'
import {
  LATE_TOPICS_DUE,
  optionalKey,
  type Outside,
  OutsideKey,
  type ReadonlyOutside,
} from '../../../../workloads/outside.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'
import type { GivenCluster } from '../../../config/given-settings.ts'
import type { ClientSpec, OperationDraft, PlanOperation, WorkloadShape } from '../../../config/workload.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Json } from '../../../history/operation.ts'
import type { CommandRuntime } from '../process/contract.ts'
import { watchMissingValues, withMissingValues } from '../process/secrets/missing-values.ts'
import { POSTGRES_HOST, receiveFromPostgres } from '../../databases/postgres-host.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Program } from '../../definition/programs.ts'
import { lateTopicsOf } from '../../definition/feeds/options.ts'
import { SERVICE_ACTIVITY } from '../service-activity.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { EXPERIMENT_STATE, type ExperimentEvent, RUNNER_HOST, type ExperimentState } from './experiment-state.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import type { VariedService } from '../../definition/variants/varied-service.ts'
import { CLEAN_EXIT } from '../../../base/exit-reason.ts'
import { REAL_TIME_END } from '../../verdict/observation/observation.ts'
import { COMPARISON, readComparison } from '../../verdict/comparison.ts'
import { REJECTS_LARGE } from '../../verdict/exemptions/large-records.ts'
import { withAcknowledgements, withRequestOutcomes } from './acknowledgements.ts'
import type { Setup } from './setup.ts'
import { reasonIn } from '../../../../checkers/verdict.ts'
import { feedIndexOf } from '../../../config/input.ts'
import type { CommandWorkload, ServiceMembers } from '../../../../workloads/kinds.ts'

/** What the experiment runner needs to know about the service to make its plans. */
export interface CommandService extends InputDefinition {
  readonly programs: readonly Program[]
  /** @param learned the definition, completed with the input topics that the service has read in a run */
  factsOf(learned: ResolvedService): ServiceFacts
  /** This is set if the workload sends an input variant, which is a changed form of the definition's input. */
  readonly varied?: VariedService | undefined
  readonly setup?: Setup | undefined
  readonly cluster?: GivenCluster | undefined
  databases(shape: WorkloadShape): readonly { readonly client: ClientSpec; readonly start: OperationDraft }[]
}

export const commandOf = (workload: CommandWorkload): CommandService => workload.command as CommandService

/** The definition, completed with the topics that the service has read in this trial. */
export const LEARNED = optionalKey<ResolvedService>('service-learned-definition')
/** The latest process of each host. */
const PROCESSES = new OutsideKey('service-command-processes', () => new Map<string, Env>())
/**
 * The first id for cuts, which are the faults that the experiment runner injects itself, such as connection resets. The
 * faults of the nemesis have lower ids, so the two never collide.
 */
const FIRST_CUT = 10_000

/** @param workloadOf makes the workload of a service with these topics */
export function commandWorkload(
  service: Omit<CommandService, 'factsOf'>,
  runtime: CommandRuntime,
  workloadOf: (definition: ResolvedService) => ServiceMembers,
): CommandWorkload {
  const { definition } = service
  const usual = workloadOf(definition)
  const learned = (outside: ReadonlyOutside): ResolvedService => LEARNED.in(outside) ?? definition
  // The condition `lateTopics` creates the input topics late. A process may exit until then, and must be restarted.
  const hasLateFeeds = ({ conditions }: PlanFacts): boolean =>
    conditions.lateTopics !== undefined && lateTopicsOf(definition).length === 0
  return {
    ...usual,
    kind: 'command',
    command: { ...service, factsOf: withTopics => workloadOf(withTopics).facts } satisfies CommandService,
    draw() {
      throw new TrialError(
        'config',
        `service '${definition.name}' has a \`command\`, so it runs in real time and no plan can be generated for it`,
        'run it with `trial run`',
      )
    },
    client(context) {
      const { env, outside, allOperations } = context
      const state = EXPERIMENT_STATE.of(outside)
      if (LEARNED.in(outside) === undefined) LEARNED.set(outside, withFeeds(definition, allOperations))
      if (service.varied !== undefined) state.feedsInOrderOf(allOperations.map(({ id }) => FIRST_ID + id))
      PROCESSES.of(outside).set(env.node, env)
      return workloadOf(learned(outside)).client(inExperiments(context, state))
    },
    receive(host, event, outside) {
      if (host === RUNNER_HOST) apply(event as ExperimentEvent, outside)
      else if (host === POSTGRES_HOST) receiveFromPostgres(outside, event)
      else runtime.receive(outside, host, event as Json)
    },
    restartsAfter: end =>
      !EXPERIMENT_STATE.in(end.outside).stop.isSettled &&
      // A process that exits whenever it is idle has not failed to start, so it is restarted as during faults.
      usual.restartsAfter(end.reason === CLEAN_EXIT || hasLateFeeds(end.facts) ? { ...end, faults: 'active' } : end),
    drain(context) {
      const { outside } = context
      const { faultFree, uncommitted, unknownReason, stall, commitWait } = EXPERIMENT_STATE.in(outside)
      REAL_TIME_END.set(outside, { faultFree, uncommitted, unknownReason, stall, commitWait })
      return workloadOf(learned(outside)).drain(context)
    },
    runUserCheck: (history, outside) => watchMissingValues(outside, () => usual.runUserCheck(history, outside)),
    check(history, context, outside) {
      const faultFreeUntil = Math.min(context.faultFreeUntil ?? 0, EXPERIMENT_STATE.in(outside).firstCutAt)
      return withMissingValues(
        workloadOf(learned(outside)).check(history, { ...context, faultFreeUntil }, outside),
        outside,
      )
    },
  }
}

/** Lets the runner control a client. `isAsked` waits until the runner has decided whether to send or skip an input. */
function inExperiments(context: ClientContext, state: ExperimentState): ClientContext {
  return {
    ...withAcknowledgements(withRequestOutcomes(context, state.requestOutcomes), state.stored),
    stop: state.stop,
    isBusy: () => false,
    isAsked: id => state.isAsked(FIRST_ID + id),
  }
}

/** Applies an event from the experiment runner. `ExperimentEvent` lists the kinds. */
function apply(event: ExperimentEvent, outside: Outside): void {
  const state = EXPERIMENT_STATE.of(outside)
  const processes = PROCESSES.in(outside)
  if ('feed' in event) state.feed(event.feed, event.isCalm, event.held)
  else if ('createsLateTopics' in event) LATE_TOPICS_DUE.of(outside).complete()
  else if ('commitWait' in event) state.commitWait = event.commitWait
  else if ('operator' in event) state.askOperator(event.operator)
  else if ('rejectsLarge' in event) REJECTS_LARGE.set(outside, true)
  else if ('finalReads' in event) state.askForFinalReads(event.readsItems === true)
  else if ('comparison' in event) COMPARISON.set(outside, readComparison(event.comparison))
  else if ('cut' in event) {
    state.firstCutAt = Math.min(state.firstCutAt, TRAFFIC.in(outside)?.now() ?? 0)
    observeCut(event, processes.get(event.cut), outside)
  } else if ('stop' in event) {
    // In real time only the runner can distinguish a slow machine from a stuck service, so it declares the end.
    const traffic = TRAFFIC.in(outside)
    traffic?.finishes()
    SERVICE_ACTIVITY.of(outside).finishes(traffic?.now() ?? 0)
    state.finish()
  } else {
    state.uncommitted = new Set(event.uncommitted)
    state.unknownReason = reasonIn({ reason: event.doubt, reasonCode: event.reasonCode })
    state.stall = event.stall
  }
}

/** Adds a fault of the experiment runner to the trace, because the nemesis only reports its own faults. */
export function observeCut(
  { fault = 'break', text }: Extract<ExperimentEvent, { readonly cut: string }>,
  process: Env | undefined,
  outside: Outside,
): void {
  const id = FIRST_CUT + EXPERIMENT_STATE.of(outside).cuts++
  process?.observe({ kind: 'fault', phase: 'start', id, fault, text })
}

/** Rebuilds the feeds from the plan if the definition has none. */
function withFeeds(definition: ResolvedService, operations: readonly PlanOperation[]): ResolvedService {
  if (definition.feeds.length > 0) return definition
  const feeds: { readonly name: string }[] = []
  for (const one of operations) if (one.f === 'send') feeds[feedIndexOf(one)] = { name: one.topic }
  return { ...definition, feeds }
}
