/**
 * The workload of a service with a `command`, which runs as real processes. Such a run consists of experiments, each of
 * which sends some records and injects one or two faults. This file wraps the usual workload of a service, so that the
 * experiment runner decides when records are sent and when the processes stop. If the definition omits its feeds (input
 * topics), they are learned from the run.
 */
import type { PlanFacts } from '../../../../workloads/contract.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { ServiceFacts } from '../../../config/conditions.ts'
import type { GivenCluster } from '../../../config/given-settings.ts'
import type { ClientSpec, OperationDraft, PlanOperation, WorkloadShape } from '../../../config/workload.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Json } from '../../../history/operation.ts'
import type { CommandRuntime } from '../process/contract.ts'
import { POSTGRES_HOST, receiveFromPostgres } from '../../databases/postgres-host.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import type { Program } from '../../definition/programs.ts'
import { lateTopicsOf } from '../../definition/feeds/options.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { type ExperimentEvent, type ExperimentState, RUNNER_HOST } from './experiment-state.ts'
import type { InputDefinition } from '../../definition/input/generate-entity.ts'
import type { VariedService } from '../../definition/variants/varied-service.ts'
import { CLEAN_EXIT } from '../../../base/exit-reason.ts'
import { readComparison } from '../../verdict/comparison.ts'
import { withAcknowledgements, withRequestOutcomes } from './acknowledgements.ts'
import type { Setup } from './setup.ts'
import { reasonIn } from '../../../../checkers/verdict.ts'
import { feedIndexOf } from '../../../config/input.ts'
import type { CommandWorkload, ServiceMembers } from '../../../../workloads/kinds.ts'
import type { HostContext, ServiceState, ServiceTypes } from '../service-state.ts'
import { WITHOUT_REFERENCES } from '../../verdict/service-references.ts'
import type { ServiceRecord } from '../../record/service-record.ts'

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

/**
 * The first id for cuts, which are the faults that the experiment runner injects itself, such as connection resets. The
 * faults of the nemesis have lower ids, so the two never collide.
 */
const FIRST_CUT = 10_000

/** @param workloadOf makes the workload of a service with these topics */
export function commandWorkload(
  service: Omit<CommandService, 'factsOf'>,
  runtime: CommandRuntime,
  workloadOf: (definition: ResolvedService) => ServiceMembers<ServiceTypes>,
): CommandWorkload<ServiceTypes> {
  const { definition } = service
  const usual = workloadOf(definition)
  const learned = (runState: ServiceState): ResolvedService => runState.learnedDefinition ?? definition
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
      const { env, runState, allOperations } = context
      const state = runState.experiments
      if (runState.learnedDefinition === undefined) runState.learnedDefinition = withFeeds(definition, allOperations)
      if (service.varied !== undefined) state.feedsInOrderOf(allOperations.map(({ id }) => FIRST_ID + id))
      runState.processes.set(env.node, env)
      return workloadOf(learned(runState)).client(inExperiments(context, state))
    },
    receive(host, event, runState) {
      if (host === RUNNER_HOST) apply(event as ExperimentEvent, runState)
      else if (host === POSTGRES_HOST) receiveFromPostgres(runState, event)
      else runtime.receive(runState, host, event as Json)
    },
    restartsAfter: end =>
      !end.runState.experiments.stop.isSettled &&
      // A process that exits whenever it is idle has not failed to start, so it is restarted as during faults.
      usual.restartsAfter(end.reason === CLEAN_EXIT || hasLateFeeds(end.facts) ? { ...end, faults: 'active' } : end),
    drain(context) {
      const { runState } = context
      const { faultFree, uncommitted, unknownReason, stall, commitWait, unreadFiles } = runState.experiments
      runState.realTimeEnd = { faultFree, uncommitted, unknownReason, stall, commitWait, unreadFiles }
      return workloadOf(learned(runState)).drain(context)
    },
    record(ended, runState) {
      const faultFreeUntil = Math.min(ended.cluster.faultFreeUntil ?? 0, runState.experiments.firstCutAt)
      return {
        ...usual.record({ ...ended, cluster: { ...ended.cluster, faultFreeUntil } }, runState),
        learnedFeeds: definition.feeds.length > 0 ? undefined : learned(runState).feeds,
      }
    },
    storedReferences: ({ experiments: { comparison, rejectsLarge } }) => ({
      ...WITHOUT_REFERENCES,
      comparison,
      rejectsLarge,
    }),
    check: (trial, references) => workloadOf(learnedIn(trial, definition)).check(trial, references),
  }
}

/** Returns the definition, completed with the topics that the service has read in this run. */
export const learnedIn = ({ learnedFeeds: feeds }: ServiceRecord, definition: ResolvedService): ResolvedService =>
  feeds === undefined ? definition : { ...definition, feeds }

/** Lets the runner control a client. `isAsked` waits until the runner has decided whether to send or skip an input. */
function inExperiments(context: HostContext, state: ExperimentState): HostContext {
  return {
    ...withAcknowledgements(withRequestOutcomes(context, state.requestOutcomes), state.stored),
    stop: state.stop,
    isBusy: () => false,
    isAsked: id => state.isAsked(FIRST_ID + id),
  }
}

/** Applies an event from the experiment runner. `ExperimentEvent` lists the kinds. */
function apply(event: ExperimentEvent, runState: ServiceState): void {
  const state = runState.experiments
  const { processes } = runState
  if ('feed' in event) state.feed(event.feed, event.isCalm, event.held)
  else if ('createsLateTopics' in event) runState.lateTopicsDue.complete()
  else if ('commitWait' in event) state.commitWait = event.commitWait
  else if ('operator' in event) state.askOperator(event.operator)
  else if ('rejectsLarge' in event) state.rejectsLarge = true
  else if ('finalReads' in event) state.askForFinalReads(event.readsItems === true)
  else if ('comparison' in event) state.comparison = readComparison(event.comparison)
  else if ('cut' in event) {
    state.firstCutAt = Math.min(state.firstCutAt, runState.traffic?.now() ?? 0)
    observeCut(event, processes.get(event.cut), runState)
  } else if ('stop' in event) {
    // In real time only the runner can distinguish a slow machine from a stuck service, so it declares the end.
    const { traffic } = runState
    traffic?.finishes()
    runState.activity.finishes(traffic?.now() ?? 0)
    state.finish()
  } else {
    state.uncommitted = new Set(event.uncommitted)
    state.unknownReason = reasonIn({ reason: event.doubt, reasonCode: event.reasonCode })
    state.stall = event.stall
    state.unreadFiles = event.unreadFiles
    for (const file of event.files ?? [])
      for (const write of runState.files.left(file, runState.traffic?.now() ?? 0))
        runState.operationLog.writes.push(write)
  }
}

/** Adds a fault of the experiment runner to the trace, because the nemesis only reports its own faults. */
export function observeCut(
  { fault = 'break', text }: Extract<ExperimentEvent, { readonly cut: string }>,
  process: Env | undefined,
  runState: ServiceState,
): void {
  const id = FIRST_CUT + runState.experiments.cuts++
  process?.observe({ kind: 'fault', phase: 'start', id, fault, text })
}

/** Rebuilds the feeds from the plan if the definition has none. */
function withFeeds(definition: ResolvedService, operations: readonly PlanOperation[]): ResolvedService {
  if (definition.feeds.length > 0) return definition
  const feeds: { readonly name: string }[] = []
  for (const one of operations) if (one.f === 'send') feeds[feedIndexOf(one)] = { name: one.topic }
  return { ...definition, feeds }
}
