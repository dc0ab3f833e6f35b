/**
 * Runs the clients that test a service's API for consistency. They make the calls of the plan, and the final reads once
 * the faults have ended. If the faults have made all writes fail, they then make new calls.
 */
import { callsIn, type FinalRound, isOk, type RecordedCall } from '../../../../checkers/consistency/calls.ts'
import { whyFinalReadsFail } from '../../../../checkers/consistency/check-calls.ts'
import { openItemReads } from '../../../../checkers/consistency/created-items.ts'
import { waitUntil } from '../../../../workloads/clients/client-script.ts'
import type { ClientRecorder } from '../../../../workloads/contract.ts'
import { all, type Future, spawned, type Task } from '../../../base/task.ts'
import { type Micros, msToUs } from '../../../base/time.ts'
import type { Json, Operation, OperationType } from '../../../history/operation.ts'
import type { ApiInvocation } from '../api/definition.ts'
import { CallGenerator, storedCall } from '../api/draw-calls.ts'
import { apiOf, type CallOperation, FIRST_FINAL_ID, isCall, isShrunk, type ServiceApi } from '../api/service-api.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { apiRouteOf, type Listener } from '../requests/load-balancer.ts'
import { FIRST_ID } from '../../side-effects.ts'
import { Caller } from './caller.ts'
import { IssuedCredentials } from '../api/issued-credentials.ts'
import { copyOf, type CreatedItem, ItemAddresses } from '../api/item-addresses.ts'
import type { HostContext } from '../service-state.ts'

const DEFAULT_TIMEOUT_MS = 5_000
/** The pause before the final reads. If they raced with the end of a fault, shrinking could swap a failure for them. */
const SETTLE_US = msToUs(1_000)
const ROUND_PAUSE_US = { first: msToUs(100), last: msToUs(5_000) }
/** Enough calls to reach every instance, and for the results of some to contradict each other. */
const LATE_ROUND = { calls: 24, withinUs: msToUs(1_000) }

/** What the callers remember. It outlives their machine, which a fault may crash. */
export class CallerMemory {
  readonly sessions = new Map<number, ApiInvocation['session']>()
  readonly shared: ApiInvocation['shared'] = {}
  /** A copy of the callers' part of the history, because a client cannot read the history itself. */
  readonly history: Operation[] = []
  readonly lastListeners = new Map<string, Listener | undefined>()
  readonly credentials = new IssuedCredentials()
  readonly items = new ItemAddresses()
  rounds = 0
  /** How many ids the calls after the faults have used. */
  finalIds = 0
}

type PlannedCall = Omit<RecordedCall, 'host'> & {
  readonly id: number
  readonly instance: number
  readonly shared?: ApiInvocation['shared']
}

export class ApiCallers {
  private readonly context: HostContext
  private readonly definition: ResolvedService
  private readonly api: ServiceApi
  private readonly caller: Caller
  private readonly state: CallerMemory
  /** From this time on only final reads are made. Timeouts may delay a caller by more than the trial has left. */
  private endsAt: Micros = Infinity

  constructor(context: HostContext, definition: ResolvedService) {
    this.context = context
    this.definition = definition
    this.api = apiOf(definition)!
    this.state = context.runState.apiCallers
    this.caller = new Caller({ ...context, recorder: withCopy(context.recorder, this.state.history) }, definition)
  }

  *run(): Task<void> {
    const { env, operations, runState, isAsked, stop } = this.context
    // The runner of real processes asks for final reads after each experiment, before the next one can repair a key.
    if (isAsked !== undefined)
      env.spawn(
        'final reads',
        runState.experiments.serveFinalReads(() => this.finalReads()),
      )
    stop.onSettled(() => (this.endsAt = env.now() + msToUs(this.api.convergesWithinMs) / 2))
    yield* this.makeCalls(this.callsAmong(operations))
    yield* stop.wait()
    if (isAsked !== undefined) return
    yield* env.sleep(SETTLE_US).wait()
    // The final reads come first, because a new write could repair a key on which the instances disagree.
    if ((yield* this.finalReads()) && (yield* this.lateCalls())) yield* this.finalReads()
  }

  /** @param instance overrides the instance that the plan or a sticky session has chosen */
  call(operation: CallOperation, instance?: number): Task<void> {
    if (instance !== undefined) this.state.lastListeners.clear()
    return this.send({
      ...storedCall(operation),
      ...(instance !== undefined && { instance }),
      f: operation.route,
      id: FIRST_ID + operation.id,
    })
  }

  /** Reads the items that earlier calls created. At the end of a run without faults, this shows if they are kept. */
  *readOlderItems(): Task<void> {
    const { api, state } = this
    yield* this.readItems(state.items.older(api, state.shared), { round: ++state.rounds, isOverdue: false })
  }

  private callsAmong(operations: HostContext['operations']): readonly CallOperation[] {
    return operations.filter((one): one is CallOperation => isCall(this.definition, one))
  }

  /**
   * A history without a successful write cannot violate a model, so the callers go on until one has succeeded.
   * @returns whether they have made calls
   */
  private *lateCalls(): Task<boolean> {
    const { api, state, definition } = this
    const { env, allOperations } = this.context
    const planned = this.callsAmong(allOperations)
    const goesOn = (): boolean =>
      env.now() < this.endsAt && !callsIn(state.history).some(call => isOk(call) && !api.isRead(call.f))
    if (planned.length === 0 || isShrunk(definition, callsIn(state.history)) || !goesOn()) return false
    const generator = new CallGenerator({ definition }, planned[0]!.input!.seed, planned)
    for (let pauseUs = ROUND_PAUSE_US.first; goesOn(); pauseUs = Math.min(2 * pauseUs, ROUND_PAUSE_US.last)) {
      const firstId = FIRST_FINAL_ID - FIRST_ID + state.finalIds
      state.finalIds += LATE_ROUND.calls
      yield* this.makeCalls(generator.calls(LATE_ROUND.calls, firstId, LATE_ROUND.withinUs))
      yield* env.sleep(pauseUs).wait()
    }
    return true
  }

  private *makeCalls(operations: readonly CallOperation[]): Task<void> {
    const { env, isAsked } = this.context
    const startedAt = env.now()
    const lastCalls = new Map<number, Future<void>>()
    for (const operation of operations) {
      if (isAsked !== undefined && !(yield* isAsked(operation.id))) continue
      // With real processes, the times of calls count from the start of their experiment.
      const begin = isAsked === undefined ? startedAt : env.now()
      const { caller } = storedCall(operation)
      const previous = lastCalls.get(caller)
      function* inTurn(this: ApiCallers, own: CallOperation): Task<void> {
        if (previous !== undefined) yield* previous.wait()
        yield* waitUntil(env, begin, operation.at)
        if (env.now() < this.endsAt) yield* this.call(own)
      }
      lastCalls.set(caller, spawned(env, 'call', inTurn.call(this, operation)))
    }
    yield* all([...lastCalls.values()])
  }

  /**
   * Reads every key at every instance, in rounds, until a round succeeds or is overdue. Returns whether it succeeded.
   */
  private *finalReads(): Task<boolean> {
    const { api, state } = this
    const { env, orchestrator, facts, runState } = this.context
    if (api.finalReads.length === 0 || state.history.length === 0) return true
    const dueAt = env.now() + msToUs(api.convergesWithinMs)
    const readsItems = facts.isSimulatedService || runState.experiments.readsItems
    let items = readsItems ? state.items.older(api, state.shared) : []
    for (let pauseUs = ROUND_PAUSE_US.first; ; pauseUs = Math.min(2 * pauseUs, ROUND_PAUSE_US.last)) {
      const targets = api.finalReads.map(f => ({ f, ...this.instancesFor(f) }))
      // An instance that is about to start may be the one that has lost its state.
      const absent = [...new Set(targets.flatMap(one => one.absent))]
      const isOverdue = env.now() >= dueAt
      if ((orchestrator.inDeploy.length === 0 && absent.length === 0) || isOverdue) {
        const final = { round: ++state.rounds, isOverdue, ...(absent.length > 0 && { absent }) }
        const reads = targets.flatMap(({ f, listening }) =>
          Array.from({ length: Math.max(1, listening) }, (_, instance) =>
            api.keys.map(key => ({ caller: 0, f, key, value: null, instance, final })),
          ).flat(),
        )
        yield* all(
          reads.map(read => spawned(env, 'call', this.send({ ...read, id: FIRST_FINAL_ID + state.finalIds++ }))),
        )
        if (whyFinalReadsFail(callsIn(state.history), api, final.round) === undefined) {
          items = yield* this.readItems(items, final)
          if (items.length === 0) return true
        }
      }
      if (isOverdue) return false
      yield* env.sleep(Math.min(pauseUs, Math.max(1, dueAt - env.now()))).wait()
    }
  }

  /** Reads each item at every instance. @returns the items that must be read again */
  private *readItems(items: readonly CreatedItem[], final: FinalRound): Task<readonly CreatedItem[]> {
    if (items.length === 0) return []
    const { api, state, context } = this
    const instances = Array.from({ length: Math.max(1, this.instancesFor('read').listening) }, (_, at) => at)
    const reads = items.flatMap(item =>
      instances.map(instance => ({
        ...item,
        shared: copyOf(item.shared),
        caller: 0,
        f: 'read',
        value: null,
        instance,
        final,
      })),
    )
    yield* all(
      reads.map(read => spawned(context.env, 'call', this.send({ ...read, id: FIRST_FINAL_ID + state.finalIds++ }))),
    )
    const calls = api.checkedCalls(callsIn(state.history))
    const open = openItemReads(calls, final.round, api.consistency.includes('convergent'))
    return items.filter(({ item }) => open.some(read => read.item === item))
  }

  private instancesFor(f: string): { readonly listening: number; readonly absent: readonly string[] } {
    const { runState, allOperations, orchestrator } = this.context
    const { service, port } = this.api.targetOf(f)
    const up = runState.loadBalancer.up(service, apiRouteOf(service), port)
    const hosts = allOperations.flatMap(one => (one.f === 'run' && one.script === service ? one.client : []))
    const absent = hosts.filter(host => orchestrator.isServing(host) && !up.some(({ env }) => env.node === host))
    return { listening: up.length, absent }
  }

  private *send({ id, instance, shared = this.state.shared, ...recorded }: PlannedCall): Task<void> {
    const { api, state } = this
    const { caller, f, key, value } = recorded
    const { timeoutMs = DEFAULT_TIMEOUT_MS } = api.definition
    const target = api.targetOf(f)
    // The request is built after this wait, or it would use what the callers knew long before its invocation.
    yield* this.caller.listeners(target.service, apiRouteOf(target.service), target.port)
    if (caller === 0 || !state.sessions.has(caller)) state.sessions.set(caller, {})
    const session = state.sessions.get(caller)!
    // The user's functions may change the value, and the history must keep it.
    const call = { key, value: structuredClone(value), id, caller, session, shared }
    const message = api.requestOf(f, call)
    if (message === undefined) return caller === 0 ? undefined : this.skip(id, f)
    state.credentials.keep(value)
    const operation = { id: id - FIRST_ID, route: f }
    const outcome = yield* this.caller.send(operation, { ...target, checked: false }, () => message, {
      timeoutMs,
      choose: listeners => this.choose(listeners, caller, instance),
      extra: host => ({ call: { ...recorded, host } }),
      completionOf: got => {
        let completion = { type: 'info' } as ReturnType<ServiceApi['completionOf']>
        const complete = () => (completion = api.completionOf(f, call, got))
        this.context.runState.feeds!.guarded(() =>
          f !== 'read' && api.readsItems ? state.items.watch(api, call, complete) : complete(),
        )
        if (completion.type !== 'ok' || typeof got === 'string') return completion
        return { ...completion, result: state.credentials.hide(completion.result, got.body) }
      },
    })
    if (outcome !== undefined) yield* outcome.wait()
  }

  private skip(id: number, f: string): void {
    const { runState, isAsked } = this.context
    runState.skippedCalls.add(f)
    // The runner of real processes waits for the outcome of each call.
    if (isAsked !== undefined) runState.experiments.requestOutcomes.set(id, 'failed')
  }

  private choose(listeners: readonly Listener[], caller: number, instance: number): Listener | undefined {
    const { lastListeners } = this.state
    const session = `${caller} ${listeners[0]?.program}`
    const last = lastListeners.get(session)
    if (this.api.definition.sticky === true && caller > 0 && last && listeners.includes(last)) return last
    const chosen = listeners.toSorted((a, b) => (a.env.node < b.env.node ? -1 : 1))[instance % listeners.length]
    lastListeners.set(session, chosen)
    return chosen
  }
}

function withCopy(recorder: ClientRecorder, copy: Operation[]): ClientRecorder {
  return {
    invoke(f, value, extra) {
      const open = recorder.invoke(f, value, extra)
      const add = (type: OperationType, own: Json = value, error?: string) =>
        copy.push({ index: copy.length, time: 0, process: 0, type, f, value: own, ...(error && { error }), ...extra })
      add('invoke')
      return {
        ok: result => (add('ok', result), open.ok(result)),
        fail: error => (add('fail', value, error), open.fail(error)),
        info: error => (add('info', value, error), open.info(error)),
      }
    },
  }
}
