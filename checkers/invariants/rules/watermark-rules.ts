/** The lower bound of a leader's high watermark. `follows-fetches` is the upper bound. */
import { type Micros, US_PER_MS } from '../../../src/base/time.ts'
import { followerPositions } from './follower-positions.ts'
import { minIsrBounds } from './replica-rules.ts'
import { type ReplicaView, replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import type { Watch } from './watch.ts'

/** A high watermark that a change of the ISR calls for. */
interface Due {
  readonly node: string
  readonly at: Micros
  readonly isr: readonly number[]
  readonly from: number
  readonly to: number
}

/** Wall clocks count whole milliseconds. */
const hasLagged = (watch: Watch, node: string, since: Micros): boolean =>
  watch.now - since > (watch.setting.server.replicaLagTimeMaxMs + 2) * US_PER_MS && watch.setting.hasSteadyClock(node)

/**
 * Only a change of the ISR is a reason to expect progress. Kafka does not check the high watermark when a proposal is
 * refused, nor when min.insync.replicas falls or a replica stops counting (known issue watermark-waits-for-write).
 */
export const commitsAfterIsrChange: Rule = {
  id: 'commits-after-isr-change',
  says:
    'When its ISR changes and has min.insync.replicas members, a leader commits at once what the members and the ' +
    'replicas that are catching up have fetched',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const positionsOf = watch.view(followerPositions)
    const bounds = watch.view(minIsrBounds)
    /** The ISR at the start of the leader epoch, and the latest one. */
    const isrs = new WeakMap<ReplicaView, { readonly first: readonly number[]; last: readonly number[] }>()
    const due = new Map<ReplicaView, Due>()

    const replicatedEnd = (node: string, view: ReplicaView, members: readonly number[], first: readonly number[]) => {
      const positions = positionsOf(node, view)
      let { end } = view
      for (const id of new Set([...members, ...first, ...positions.keys()])) {
        if (id === watch.cluster.idOf(node)) continue
        const { offset = -1, heardUntil = -1 } = positions.get(id) ?? {}
        // A leader also waits for a replica outside the ISR that has caught up lately, as the first ISR is taken to.
        const caughtUpUntil = Math.max(heardUntil, first.includes(id) ? view.roleSince : -1)
        if (members.includes(id) || !hasLagged(watch, node, caughtUpUntil)) end = Math.min(end, offset)
      }
      return end
    }
    const check = (): void => {
      for (const [view, { node, at, isr, from, to }] of due) {
        if (at === watch.now) continue
        due.delete(view)
        broke(
          node,
          `leaves the high watermark of ${view.key} at ${from} when its ISR becomes [${isr.join(' ')}], although ` +
            `all members have the records up to offset ${to}`,
          view.names,
        )
      }
    }

    watch.on('became-leader', (event, node) =>
      isrs.set(replicas.of(node, event), { first: event.isr, last: event.isr }),
    )
    watch.on('isr-committed', (event, node) => {
      check()
      const { isr, maximalIsr, topic } = event
      const view = replicas.of(node, event)
      const known = isrs.get(view)
      if (known === undefined || !view.isLeader) return
      const isChange = isr.length !== known.last.length || isr.some(id => !known.last.includes(id))
      known.last = isr
      if (!isChange || isr.length < (bounds.get(topic)?.most ?? Infinity)) return
      const from = view.highWatermark
      const to = replicatedEnd(node, view, maximalIsr, known.first)
      if (to > from) due.set(view, { node, at: watch.now, isr, from, to })
    })
    watch.on('high-watermark', (event, node) => {
      if (due.size === 0) return
      check()
      const view = replicas.of(node, event)
      if (event.offset >= (due.get(view)?.to ?? Infinity)) due.delete(view)
    })
    watch.arrived('Fetch', check)
    watch.settled(check)
  },
}
