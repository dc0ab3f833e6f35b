/**
 * Notices a consumer that has asked a former coordinator for its offsets, and never asks again. librdkafka then keeps
 * the partitions without fetching them (its issue 5586).
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import { ErrorCode } from '../../../kafka/protocol/errors.ts'
import { type LogNames, namedPartition } from '../../../kafka/wire/tap/log-names.ts'
import type { Subscriber } from '../../../kafka/wire/tap/tap.ts'
import type { Env } from '../../../simulator/api/env.ts'

const WITHOUT_COORDINATOR: readonly number[] = [ErrorCode.NOT_COORDINATOR, ErrorCode.COORDINATOR_NOT_AVAILABLE]
/** A client that does retry has found the new coordinator after this time. */
const RETRY_WITHIN_US = msToUs(10_000)

type Process = Pick<Env, 'node' | 'peekNow'>

interface Failure {
  readonly program: string
  readonly process: Process
  readonly log: string
  readonly time: Micros
  /** The process has had a heartbeat accepted long after the failure, so it knows the new coordinator. */
  hasLasted: boolean
}

export class FailedOffsetFetches {
  /** By group and log. Whoever asks for these offsets next ends the failure. */
  private readonly failures = new Map<string, Failure & { readonly groupId: string }>()

  /** By program, the logs that one of its processes has been left with. */
  get lasting(): ReadonlyMap<string, ReadonlySet<string>> {
    const logs = new Map<string, Set<string>>()
    for (const { program, log, hasLasted } of this.failures.values())
      if (hasLasted) logs.set(program, (logs.get(program) ?? new Set<string>()).add(log))
    return logs
  }

  follow(program: string, process: Process, names: Pick<LogNames, 'partition'>): Subscriber {
    const { failures } = this
    const forget = (isOver: (failure: Failure) => boolean): void =>
      failures.forEach((failure, key) => isOver(failure) && failures.delete(key))
    return {
      any: () => forget(one => one.process.node === process.node && one.process !== process),
      offsetFetch({ request, onResponse }) {
        // Before version 8 a request is about one group.
        for (const [index, { groupId, topics }] of (request.groups.length > 0 ? request.groups : [request]).entries()) {
          const logs = (topics ?? []).flatMap(topic =>
            topic.partitionIndexes.flatMap(partition => names.partition(namedPartition(topic, partition)) ?? []),
          )
          for (const log of logs) failures.delete(`${groupId} ${log}`)
          onResponse(response => {
            if (!WITHOUT_COORDINATOR.includes((response.groups[index] ?? response).errorCode)) return
            const failure = { program, process, groupId, time: process.peekNow(), hasLasted: false }
            for (const log of logs) failures.set(`${groupId} ${log}`, { ...failure, log })
          })
        }
      },
      membership: ({ request, onResponse }) =>
        onResponse(({ errorCode }) => {
          for (const failure of failures.values())
            if (failure.process === process && failure.groupId === request.groupId && errorCode === ErrorCode.NONE)
              failure.hasLasted ||= process.peekNow() - failure.time >= RETRY_WITHIN_US
        }),
      // The request came from a call such as `committed`, and not from an assignment.
      read: ({ onResponse }) =>
        onResponse(({ fetched }) =>
          forget(one => one.process === process && fetched.some(partition => names.partition(partition) === one.log)),
        ),
    }
  }
}
