/** Decides by how much the conditions `jitter` and `latency` delay the calls and statements of a service. */
import { below } from '../../../base/random.ts'
import { type Micros, msToUs, usToMs } from '../../../base/time.ts'
import type { Address, Delays } from '../runtime.ts'
import type { ServiceTraffic } from '../traffic/service-traffic.ts'
import { POSTGRES_HOST } from '../../databases/postgres-host.ts'
import { STORE_NAMES } from '../../definition/stores.ts'
import type { HostContext } from '../service-state.ts'

const DATABASES: readonly string[] = [POSTGRES_HOST, ...STORE_NAMES]
/** The trial is extended for at most this many slow responses per operation, because a poller never stops calling. */
const MAX_RESPONSES = 30
/** Two abandoned waits within this fraction of each other show a timeout. A single one may be a process stopping. */
const SAME_WAIT = 0.1

export class SlowCalls {
  /** By host, the timeout of the service that the latency stays below. */
  readonly timeouts = new Map<string, Micros>()
  /** By host, the latest call that the service gave up. */
  readonly givenUp = new Map<string, { readonly at: Micros; readonly waitedUs: Micros }>()
  healedAt: Micros | undefined = undefined
  awaited = 0
}

/**
 * @param boundMs the latency that the service must survive, whatever its timeouts are
 * @returns undefined if the trial has neither condition, or the target is a broker or a program of the service
 */
export function addedLatency(
  { env, facts, runState, stop, allOperations }: HostContext,
  traffic: ServiceTraffic,
  { name, target }: { readonly name: string; readonly target: Address | undefined },
  boundMs: number,
): Delays | undefined {
  const { jitter = 0, latency = 0 } = facts.conditions
  const host = target?.host ?? name
  if (jitter + latency === 0 || (target !== undefined && !DATABASES.includes(host))) return undefined
  const calls = runState.slowCalls
  // Migrations at the start would outlast the faults of the trial.
  const isAtWork = (): boolean => traffic.reads > 0 || traffic.lateWork?.firstFetchAt !== undefined
  const jitterUs = (): Micros =>
    jitter > 0 && isAtWork() ? below(env.draw('jitter', env.nextDrawIndex('jitter')), msToUs(jitter) / 2) : 0
  /** Extends the trial by the added delay, unless the service only keeps retrying its records. */
  const awaitResponse = (us: Micros): void => {
    calls.healedAt ??= env.now()
    const isRepeating = traffic.rereads.retriedAt > Math.max(calls.healedAt, traffic.lateWork?.progressAt ?? 0)
    if (!isRepeating && calls.awaited++ < MAX_RESPONSES * allOperations.length) traffic.settings.isSlowedBy(us)
  }
  return {
    requestUs: jitterUs,
    responseUs() {
      if (!isAtWork()) return 0
      const mostUs = Math.max(msToUs(boundMs), Math.floor((calls.timeouts.get(host) ?? Infinity) / 2))
      if (mostUs < msToUs(runState.reducedConditions.latency ?? latency))
        runState.reducedConditions.latency = usToMs(mostUs)
      const us = Math.min(msToUs(latency), mostUs) + jitterUs()
      if (stop.isSettled) awaitResponse(us)
      return us
    },
    gaveUp(waitedUs) {
      const before = calls.givenUp.get(host)
      const isLater = before !== undefined && before.at <= env.now() - waitedUs
      if (isLater && Math.abs(before.waitedUs - waitedUs) < SAME_WAIT * waitedUs + msToUs(jitter))
        calls.timeouts.set(host, waitedUs)
      calls.givenUp.set(host, { at: env.now(), waitedUs })
    },
  }
}
