/**
 * Simulates an outage of Kafka for real processes. It stops all brokers during one experiment, either while the service
 * starts or while it works on a record.
 */
import type { Millis } from '../../../base/time.ts'
import type { Hold } from '../../../service/hosting/process/contract.ts'
import { isIdle } from '../../cluster-health.ts'
import type { InterceptedMessage, LiveCluster } from '../live-cluster.ts'
import type { ProcessBaseline } from '../traffic/process-baseline.ts'
import { LATE_WORK_MS, STALL_MS } from '../wait-limits.ts'
import { outageOf } from '../../../plan/conditions/gaps.ts'

const isProduce = (message: { readonly kind: string; readonly protocol: string }): boolean =>
  message.kind === 'write' && message.protocol === 'kafka'

/**
 * Stops all brokers for `ms`, and resolves when the cluster has recovered and is idle. The time that a service has to
 * recover counts from then.
 * @param onDown is called as soon as the brokers are down
 */
export async function stopBrokers(cluster: LiveCluster, ms: Millis, onDown: () => void): Promise<void> {
  cluster.applyInput(['fault', outageOf(ms)])
  onDown()
  await cluster.sleep(ms)
  await cluster.until(() => isIdle(cluster.trial), STALL_MS)
  cluster.tracker.lastProgressAt = cluster.now
}

/**
 * Applies the condition `kafkaOutage`. The outage begins when the service produces a record, or at any write if the
 * service produces none. If no such write comes, the experiment calls `begin` itself.
 */
export class KafkaOutage {
  isInProgress = false
  private hasBegun = false
  private readonly cluster: LiveCluster
  private readonly ms: Millis
  private readonly ids: readonly number[]
  private readonly awaitsProduce: boolean

  /** @param ids the records of the experiment */
  constructor(cluster: LiveCluster, ms: Millis, ids: readonly number[], { points }: ProcessBaseline) {
    this.cluster = cluster
    this.ms = ms
    this.ids = ids
    this.awaitsProduce = points.some(isProduce)
  }

  /** Begins the outage if this message is a suitable write for a record of the experiment. */
  intercept({ point, message }: InterceptedMessage): Hold {
    const isTrigger = point.startsWith('before') && (this.awaitsProduce ? isProduce(message) : message.kind === 'write')
    return isTrigger && message.ids.some(id => this.ids.includes(id)) ? this.begin() : undefined
  }

  /** @returns a promise that resolves when the brokers are down, or undefined if the outage has already begun */
  begin(): Hold {
    if (this.hasBegun) return undefined
    this.hasBegun = this.isInProgress = true
    return new Promise(release => {
      // Stopping the brokers is an input to the simulation, which must not be applied from within one of its events.
      setImmediate(() => {
        this.run(release)
          .catch((error: unknown) => this.cluster.fail(error))
          .finally(() => {
            this.isInProgress = false
            release()
          })
      })
    })
  }

  private async run(onDown: () => void): Promise<void> {
    const { cluster, ids, ms } = this
    const { stored } = cluster.trial.runState.experiments
    // Feeding must end first: a record that the feeder fails to send would look like one that the service ignores.
    await cluster.until(() => ids.every(id => stored.has(id) || cluster.tracker.isRequest(id)), LATE_WORK_MS)
    await stopBrokers(cluster, ms, onDown)
  }
}
